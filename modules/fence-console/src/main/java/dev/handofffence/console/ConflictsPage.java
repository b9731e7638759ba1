package dev.handofffence.console;

import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.tools.ConflictGroups;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Lists the open conflicts of one group. The Problems page shows the beginning of every group, so
 * that many of one kind do not hide the other kinds.
 */
record ConflictsPage(PageContext context) {

  static final String PATH = "/conflict-groups";

  /** A time after that of every conflict. */
  static final Instant LATEST = Instant.parse("9999-01-01T00:00:00Z");

  private static final int ROWS_ON_PROBLEMS = 10;
  private static final int ROWS = 100;
  private static final List<String> WITHOUT_JOB =
      List.of("Reference", "Job type", "Amount", "Reported", "Next step");

  /** Finds the group that the request names, unless all its conflicts are closed. */
  static Optional<ConflictGroups.Group> group(PageContext context) {
    return context.operator().tools().conflictGroups().list().stream()
        .filter(group -> group.id().equals(context.field("group")))
        .findAny();
  }

  ConsoleResponse show() {
    return context.page(
        "/attention",
        "Conflicts",
        group(context)
            .map(group ->
                Html.of(
                    "<div class=\"attention\">{}</div>",
                    Layout.section(
                        Labels.count(group.count(), "open conflict", "open conflicts"),
                        render(group, context.position("skip"), ROWS))))
            .orElse(Layout.messageBox("plain", "No conflict of this kind is open.")));
  }

  Html beginning(ConflictGroups.Group group) {
    return render(group, 0, ROWS_ON_PROBLEMS);
  }

  /** Lists the operations without a job whose reference is the text of a search. */
  Html withReference(String text) {
    if (text.isEmpty() || text.length() > 255 || text.chars().anyMatch(Character::isISOControl)) {
      return Html.EMPTY;
    }
    ConflictGroups groups = context.operator().tools().conflictGroups();
    List<ForeignOperation> found = groups.foreignOperationsWith(text);
    if (found.isEmpty()) {
      return Html.EMPTY;
    }
    String title = "Conflicts without a job that have this reference";
    return Html.of(
        "<div class=\"conflicts\"><h3>{}</h3>{}</div>",
        title,
        Layout.table(
            title,
            WITHOUT_JOB,
            found.stream()
                .flatMap(operation ->
                    OpenConflict.withoutJobs(context, List.of(operation)).stream()
                        .map(each -> row(operation.group(), false, each, Optional.empty())))
                .toList()));
  }

  private Html render(ConflictGroups.Group group, int offset, int limit) {
    List<OpenConflict> rows = OpenConflict.read(context, group, LATEST, offset, limit);
    if (rows.isEmpty()) {
      return Html.of("<p>No further conflict of this kind is open.</p>");
    }
    boolean hasMore = offset + rows.size() < group.count();
    boolean isBeginning = limit == ROWS_ON_PROBLEMS;
    String title = String.join(", ", group.contracts()) + ": " + rows.get(0).description();
    return Html.of(
        "<div class=\"conflicts\"><h3>{} {}</h3><p>{}</p>{}{}{}{}</div>",
        title,
        Labels.badge("plain", Labels.count(group.count())),
        OpenConflict.advice(group),
        Layout.table(
            title,
            columns(group),
            rows.stream()
                .map(each ->
                    row(
                        group.id(),
                        group.kind().isPresent(),
                        each,
                        Optional.of(offset).filter(_ -> !isBeginning)))
                .toList()),
        offset > 0
            ? Html.of(
                "<p>{}</p>",
                context.link(url(group.id(), Math.max(0, offset - limit)), "Previous page"))
            : Html.EMPTY,
        hasMore
            ? Html.of(
                "<p>{}</p>",
                isBeginning
                    ? context.link(url(group.id(), 0), "Show all " + Labels.count(group.count()))
                    : context.link(url(group.id(), offset + limit), "Next page"))
            : Html.EMPTY,
        group.count() > 1
                && (hasMore || !rows.stream().allMatch(OpenConflict::isResolutionRequired))
            ? new ConflictsForm(context).forAll(group)
            : Html.EMPTY);
  }

  private static List<String> columns(ConflictGroups.Group group) {
    return group.kind().isPresent()
        ? List.of("Key", "Reference", "Amount", "Reported", "Next step")
        : WITHOUT_JOB;
  }

  private List<Object> row(
      String group, boolean hasJob, OpenConflict conflict, Optional<Integer> skip) {
    Object step =
        !hasJob
            ? new ConflictsForm(context).forOne(group, conflict, skip)
            : conflict.isResolutionRequired() ? "Record the outcome" : "Check and acknowledge";
    return List.of(
        conflict.subject(),
        conflict.detail(),
        conflict.amounts(),
        Labels.timestamp(conflict.recordedAt()),
        step);
  }

  String url(String group, int offset) {
    return context.url(
        PATH,
        new TreeMap<>(Map.of("group", group, "skip", offset == 0 ? "" : String.valueOf(offset))));
  }
}
