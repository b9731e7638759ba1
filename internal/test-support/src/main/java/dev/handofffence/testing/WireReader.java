package dev.handofffence.testing;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import org.jspecify.annotations.Nullable;

/** Splits a byte stream into messages of the PostgreSQL wire protocol. */
final class WireReader {

  /** The maximum message size, about 1 GB, as in PostgreSQL itself. */
  private static final int MAX_MESSAGE_BYTES = 0x3fffffff;

  private static final int MAX_STARTUP_BYTES = 10_000;

  private final DataInputStream in;

  WireReader(InputStream in) {
    this.in = new DataInputStream(new BufferedInputStream(in));
  }

  /**
   * Reads a startup packet, whose header consists of two integers: the length and the request code.
   */
  WireStartup nextStartup() throws IOException {
    int length = length(2 * Integer.BYTES, MAX_STARTUP_BYTES);
    return new WireStartup(in.readInt(), bytes(length - 2 * Integer.BYTES));
  }

  /** Returns the next message, or null at the end of the stream. */
  @Nullable WireMessage next() throws IOException {
    int type = in.read();
    if (type < 0) {
      return null;
    }
    int length = length(WireMessage.LENGTH_BYTES, MAX_MESSAGE_BYTES);
    return new WireMessage((char) type, bytes(length - WireMessage.LENGTH_BYTES));
  }

  /**
   * Returns whether no more input is buffered. A caller that forwards the messages should then
   * flush its output stream.
   */
  boolean isIdle() throws IOException {
    return in.available() == 0;
  }

  private int length(int min, int max) throws IOException {
    int length = in.readInt();
    if (length < min || length > max) {
      throw new ProtocolException(
          "Expected a PostgreSQL protocol 3 message, but its length is " + length);
    }
    return length;
  }

  private byte[] bytes(int count) throws IOException {
    // readNBytes allocates memory as data arrives, so a corrupt length cannot exhaust the heap.
    byte[] bytes = in.readNBytes(count);
    if (bytes.length < count) {
      throw new EOFException("The connection closed in the middle of a message");
    }
    return bytes;
  }
}
