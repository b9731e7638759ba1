package dev.handofffence.console;

import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkContent;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.WorkStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What every page needs to handle a request: the request itself, database access, and helpers for
 * links and forms. The database role depends on the user's permissions.
 */
record PageContext(
    ConsoleRequest request, WorkOperator operator, WorkStore store, FormTokens tokens) {

  private static final Logger LOG = LoggerFactory.getLogger(FenceConsole.class);

  boolean canOperate() {
    return request.user().has(Permission.OPERATE);
  }

  /** Whether the user may see application data. */
  boolean readsPayloads() {
    return request.user().has(Permission.READ_PAYLOADS);
  }

  /** Reads a job's application data and logs the access. Empty if the user may not see it. */
  Optional<WorkContent> content(WorkView work) {
    if (!readsPayloads()) {
      return Optional.empty();
    }
    LOG.info("Console user {} read the data of job {}", userForLog(), work.workId());
    return operator.content(work);
  }

  /** Reads the descriptions of jobs and logs the access. Empty if the user may not see them. */
  Map<UUID, String> descriptions(List<WorkView> jobs) {
    Map<UUID, String> found = readsPayloads() ? operator.descriptions(jobs) : Map.of();
    if (!found.isEmpty()) {
      LOG.info("Console user {} read the descriptions of jobs {}", userForLog(), found.keySet());
    }
    return found;
  }

  private String userForLog() {
    return RefusalLog.singleLine(request.user().name());
  }

  /**
   * Whether pages show the names of scopes, which they do only if the store has more than one. This
   * queries the database, so call it once for a list instead of once for each row.
   */
  boolean showsScopes() {
    return operator.hasSeveralScopes();
  }

  /** Prefixes a path with the path at which the console is mounted. */
  String path(String relativePath) {
    return request.basePath() + relativePath;
  }

  /**
   * Returns the hidden CSRF fields of a form.
   *
   * @param subject identifies what the form acts on, such as a job. The token is valid only for
   *     this subject.
   */
  Html token(String subject) {
    return Html.of(
        "{}{}", tokens.fields(request.user(), subject), Html.hidden(request.formFields()));
  }

  Html link(String relativePath, Object text) {
    return Html.of("<a href=\"{}\">{}</a>", path(relativePath), text);
  }

  Html link(WorkView work) {
    return link(WorkPage.PATH + work.workId(), Labels.shortened(work.key()));
  }

  /**
   * Renders a form with a CSRF token, whose buttons lead to a preview. Renders nothing for a
   * read-only user. The token is valid only for {@code subject}, which identifies what the form
   * acts on.
   */
  Html form(String relativePath, String subject, Object fields, Object buttons) {
    return canOperate()
        ? Html.of(
            """
    <form class="inline" method="post" action="{}">{}{}{}</form>
    """,
            path(relativePath),
            token(subject),
            fields,
            buttons)
        : Html.EMPTY;
  }

  /**
   * Runs the handler if the submitted CSRF token is valid for the subject. Otherwise responds with
   * status 403.
   */
  ConsoleResponse ifTokenValid(String subject, Supplier<ConsoleResponse> handler) {
    return tokens.isValid(request, subject)
        ? handler.get()
        : ErrorPage.of(request, 403, ErrorPage.STALE_FORM);
  }

  /** Returns a request parameter, or an empty string. */
  String field(String name) {
    return request.parameter(name).orElse("");
  }

  /** Returns the audit information for a dry run, which records nothing. */
  AuditInfo previewAudit() {
    return AuditInfo.reason("preview").actor(request.user().name());
  }

  AuditInfo audit() {
    return AuditInfo.reason(field("reason"))
        .actor(request.user().name())
        .commandId(field("commandId"));
  }

  ConsoleResponse page(String tab, String title, Html content) {
    return page(200, tab, title, content);
  }

  ConsoleResponse page(int status, String tab, String title, Html content) {
    return ConsoleResponse.page(status, Layout.page(request, tab, title, content));
  }
}
