package dev.handofffence.console;

import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;

/** A request, with database access through the role that matches the user's permissions. */
record PageContext(
    ConsoleRequest request, WorkOperator operator, WorkStore store, FormTokens tokens) {

  boolean canOperate() {
    return request.user().has(Permission.OPERATE);
  }

  /** Prefixes a path with the base path. */
  String path(String below) {
    return request.basePath() + below;
  }

  /** Returns the hidden CSRF fields of a form. */
  Html token(String subject) {
    return Html.of(
        "{}{}", tokens.fields(request.user(), subject), Html.hidden(request.formFields()));
  }

  AuditInfo audit() {
    return AuditInfo.reason(request.parameter("reason").orElse(""))
        .actor(request.user().name())
        .commandId(request.parameter("commandId").orElse(""));
  }

  ConsoleResponse page(String tab, String title, Html content) {
    return page(200, tab, title, content);
  }

  ConsoleResponse page(int status, String tab, String title, Html content) {
    return ConsoleResponse.page(status, Layout.page(request, tab, title, content));
  }
}
