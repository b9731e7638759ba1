package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.WorkStore;
import dev.handofffence.tools.WorkContent;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What every page needs to handle a request: the request itself, database access, and helpers for
 * links and forms. The database role depends on the user's permissions.
 */
record PageContext(
    ConsoleRequest request,
    WorkOperator operator,
    WorkStore store,
    FormTokens tokens,
    Seals seals) {

  /** The parameter that holds the sealed fields of a URL, and the purpose of its seal. */
  static final String SEALED = "s";

  /** The sealed field of a URL that only users who may read payloads can open. */
  static final String NEEDS_PAYLOADS = "payloads";

  /** The fields in which such a user can search for the value of a label. */
  private static final Set<String> LABEL_FIELDS =
      Set.of(SearchCriteria.KEY, SearchCriteria.LABEL, SchedulesPage.SEARCH);

  /** The fields that cannot hold personal data. All others are sealed in a URL. */
  private static final Set<String> PLAIN_FIELDS =
      Set.of(
          "state",
          "attention",
          "effect",
          "contract",
          "code",
          "uncoded",
          "since",
          "id",
          "more",
          "part",
          "before",
          "status",
          "skip",
          "group",
          "until");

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
    return operator.tools().content(work);
  }

  /** Reads the descriptions of jobs and logs the access. Empty if the user may not see them. */
  Map<UUID, String> descriptions(List<WorkView> jobs) {
    Map<UUID, String> found = readsPayloads() ? operator.tools().descriptions(jobs) : Map.of();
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
    return operator.tools().hasSeveralScopes();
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
    return link(WorkPage.PATH + work.workId(), work.key());
  }

  /** Returns what renders the links of listed jobs, with a mark on those with an open conflict. */
  Function<WorkView, Html> links(List<WorkView> jobs) {
    Set<UUID> inConflict =
        jobs.isEmpty() ? Set.of() : operator.tools().conflictGroups().jobsInConflict(jobs);
    return job ->
        inConflict.contains(job.workId())
            ? Html.of("{} {}", link(job), Labels.badge("urgent", "open conflict"))
            : link(job);
  }

  /** Returns a relative path with a query, in which only the harmless fields can be read. */
  String url(String relativePath, Map<String, String> fields) {
    Map<String, String> plain = new LinkedHashMap<>();
    Map<String, String> personal = new LinkedHashMap<>();
    fields.forEach((name, value) -> {
      if (!value.isEmpty()) {
        (PLAIN_FIELDS.contains(name) ? plain : personal).put(name, value);
      }
    });
    if (readsPayloads() && !Collections.disjoint(personal.keySet(), LABEL_FIELDS)) {
      personal.put(NEEDS_PAYLOADS, "yes");
    }
    if (!personal.isEmpty()) {
      plain.put(SEALED, seals.seal(SEALED, personal));
    }
    return plain.isEmpty() ? relativePath : relativePath + "?" + Query.encode(plain);
  }

  /** Returns the values that the request has for some fields. */
  Map<String, String> fields(String... names) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String name : names) {
      request.parameter(name).ifPresent(value -> fields.put(name, value));
    }
    return fields;
  }

  /** Reads a position in a list, which is zero if it is missing. */
  int position(String name) {
    String value = field(name);
    if (!value.matches("\\d{0,9}")) {
      throw new FenceException(Problem.INVALID_REQUEST, name + " must be a number");
    }
    return value.isEmpty() ? 0 : Integer.parseInt(value);
  }

  /** Reads the job before which a list continues. */
  Optional<UUID> cursor() {
    try {
      return request.parameter("before").map(UUID::fromString);
    } catch (IllegalArgumentException e) {
      throw new FenceException(Problem.INVALID_REQUEST, "before must be a job ID");
    }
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
    Html all = Html.of("{}{}", Result.of(this).map(result -> result.render(this)), content);
    return ConsoleResponse.page(status, Layout.page(request, tab, title, all));
  }
}
