package shop;

import dev.handofffence.WorkExit;
import java.io.IOException;

/** An error response of a provider that {@link Incident} simulates. */
final class HttpException extends IOException {

  private static final long serialVersionUID = 1;

  private final int status;

  HttpException(int status, String message) {
    super(status + " " + message);
    this.status = status;
  }

  WorkExit<String> exit() {
    String code = "http_" + status;
    return status < 500 ? WorkExit.retryBeforeEffect(code) : WorkExit.ambiguous(code);
  }
}
