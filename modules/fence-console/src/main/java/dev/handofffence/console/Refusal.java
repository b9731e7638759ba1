package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;

/** Says why a {@link Submission} changes nothing. */
final class Refusal extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int status;
  private final String details;

  private Refusal(int status, String reason, Html details) {
    super(reason, null, false, false);
    this.status = status;
    this.details = details.markup();
  }

  /** The input is incomplete or wrong. */
  static Refusal ofInput(String reason) {
    return new Refusal(400, reason, Html.EMPTY);
  }

  /** The action does not apply in the current state. */
  static Refusal ofState(String reason) {
    return ofState(reason, Html.EMPTY);
  }

  static Refusal ofState(String reason, Html details) {
    return new Refusal(409, reason, details);
  }

  /** Converts the library's refusal of a command. Rethrows a failure of the store. */
  static Refusal of(FenceException e) {
    if (e.problem() == Problem.STORE_UNAVAILABLE) {
      throw e;
    }
    int status = ErrorPage.status(e.problem());
    return new Refusal(status == 503 ? 409 : status, String.valueOf(e.getMessage()), Html.EMPTY);
  }

  int status() {
    return status;
  }

  Html render() {
    return Html.of(
        "{}{}", Layout.messageBox("bad", String.valueOf(getMessage())), new Html(details));
  }
}
