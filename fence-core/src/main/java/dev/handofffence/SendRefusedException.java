package dev.handofffence;

import java.io.IOException;

/**
 * Thrown by {@link SendCheck#verify} if a request must not be written. It is an {@link IOException}
 * so that it can pass through an HTTP client. It does not prove that nothing was sent, because the
 * client may have written an earlier request.
 */
public final class SendRefusedException extends IOException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates an exception.
   *
   * @param message why the request must not be written
   */
  public SendRefusedException(String message) {
    super(message);
  }
}
