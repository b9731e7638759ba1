package dev.handofffence.console;

import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;

/**
 * State that every page works with: the request, and the store with the login that fits its user.
 */
record PageContext(
    ConsoleRequest request, WorkOperator operator, WorkStore store, FormTokens tokens) {

  boolean mayDecide() {
    return request.user().may(Permission.OPERATE);
  }

  /** Returns a link below the base path. */
  String path(String below) {
    return request.basePath() + below;
  }

  /** Returns the hidden fields that make a form this console's. */
  Html token(String about) {
    return Html.of("{}{}", tokens.fields(request.user(), about), Html.hidden(request.formFields()));
  }

  /** Returns the decision of a form, which has its id from the form itself. */
  AuditInfo decision() {
    return AuditInfo.reason(request.parameter("reason").orElse(""))
        .actor(request.user().name())
        .commandId(request.parameter("decision").orElse(""));
  }

  ConsoleResponse page(String place, String title, Html content) {
    return page(200, place, title, content);
  }

  ConsoleResponse page(int status, String place, String title, Html content) {
    return ConsoleResponse.page(status, Layout.page(request, place, title, content));
  }
}
