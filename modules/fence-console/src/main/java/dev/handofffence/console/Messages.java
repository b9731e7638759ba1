package dev.handofffence.console;

import dev.handofffence.Problem;

/** Pages that only say why there is no other. */
final class Messages {

  static final String STALE_FORM =
      "This form is too old, or was not made for you. Open the page again and decide anew. If that goes"
          + " on, the processes that serve the console need the same secret.";

  private Messages() {}

  static ConsoleResponse of(ConsoleRequest request, int status, String text) {
    Html content =
        Html.of(
            "{}<p><a href=\"{}/\">To the first page</a></p>",
            Layout.notice("bad", text),
            request.basePath());
    return ConsoleResponse.page(status, Layout.page(request, "", "Not possible", content));
  }

  static int status(Problem problem) {
    return switch (problem) {
      case INVALID_REQUEST -> 400;
      case IDEMPOTENCY_CONFLICT, REVISION_CONFLICT, COMMAND_IN_PROGRESS -> 409;
      case WORK_NOT_FOUND, SCOPE_NOT_FOUND -> 404;
      default -> 503;
    };
  }
}
