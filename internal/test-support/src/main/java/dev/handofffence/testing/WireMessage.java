package dev.handofffence.testing;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A message of the PostgreSQL wire protocol, version 3. It consists of a type byte, a length and a
 * body.
 */
final class WireMessage {

  static final char QUERY = 'Q';
  static final char PARSE = 'P';
  static final char BIND = 'B';
  static final char EXECUTE = 'E';
  static final char CLOSE = 'C';
  static final char SYNC = 'S';
  static final char FUNCTION_CALL = 'F';

  static final char BACKEND_KEY_DATA = 'K';
  static final char ERROR = 'E';
  static final char READY_FOR_QUERY = 'Z';

  /** The size of the length field. A message's length counts these bytes as well as the body. */
  static final int LENGTH_BYTES = 4;

  private final char type;
  private final byte[] body;

  WireMessage(char type, byte[] body) {
    this.type = type;
    this.body = body;
  }

  char type() {
    return type;
  }

  /** Whether the client sends more before it waits for a response. */
  boolean preparesStatement() {
    return type == PARSE || type == BIND;
  }

  /** Whether the server responds to this message with ReadyForQuery, even after an error. */
  boolean endsRequest() {
    return type == SYNC || type == QUERY || type == FUNCTION_CALL;
  }

  /**
   * Reads the body as a sequence of null-terminated strings and returns the string at the given
   * zero-based index.
   */
  String text(int index) {
    int start = 0;
    for (int i = 0; i < index; i++) {
      start = end(start) + 1;
    }
    return new String(body, start, end(start) - start, StandardCharsets.UTF_8);
  }

  private int end(int start) {
    int end = start;
    while (body[end] != 0) {
      end++;
    }
    return end;
  }

  /** Returns the 32-bit integer at the start of the body. */
  int firstInt() {
    return ByteBuffer.wrap(body).getInt();
  }

  void writeTo(OutputStream out) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(1 + LENGTH_BYTES);
    out.write(header.put((byte) type).putInt(LENGTH_BYTES + body.length).array());
    out.write(body);
  }
}
