package dev.handofffence.testing;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/**
 * The first packet that a client sends to PostgreSQL. Unlike later messages, it has no type byte. A
 * request code says whether the packet starts a session, requests encryption or cancels a query.
 */
final class WireStartup {

  private static final int CANCEL_REQUEST = 80877102;
  private static final int SSL_REQUEST = 80877103;
  private static final int GSS_ENCRYPTION_REQUEST = 80877104;
  private static final int PROTOCOL_MAJOR_VERSION = 3;

  private final int code;
  private final byte[] body;

  WireStartup(int code, byte[] body) {
    this.code = code;
    this.body = body;
  }

  boolean isEncryptionRequest() {
    return code == SSL_REQUEST || code == GSS_ENCRYPTION_REQUEST;
  }

  boolean isCancelRequest() {
    return code == CANCEL_REQUEST;
  }

  /**
   * Returns whether the packet starts a session. In that case, the upper 16 bits of the code are
   * the protocol's major version.
   */
  boolean isStartupMessage() {
    return code >>> Short.SIZE == PROTOCOL_MAJOR_VERSION;
  }

  void writeTo(OutputStream out) throws IOException {
    int length = 2 * Integer.BYTES + body.length;
    out.write(ByteBuffer.allocate(length).putInt(length).putInt(code).put(body).array());
  }

  @Override
  public String toString() {
    return "a startup packet with code " + code;
  }
}
