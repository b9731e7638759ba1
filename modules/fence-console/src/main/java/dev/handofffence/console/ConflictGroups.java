package dev.handofffence.console;

import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.operator.WorkConflict;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Groups similar conflicts on the Problems page, so that many of one kind do not hide the other
 * kinds, and a whole group can be acknowledged at once.
 */
record ConflictGroups(PageContext context) implements Submission {

  static final String PATH = "/conflict-groups";
  private static final int ROWS_PER_GROUP = 10;

  /** The operator API returns at most this many conflicts at a time. */
  private static final int PAGE_SIZE = 1_000;

  /**
   * A conflict with or without a job.
   *
   * @param group describes what similar conflicts have in common. The form sends this text back to
   *     identify the group.
   * @param row its cells in the table
   */
  private record Entry(
      String group,
      String id,
      Instant recordedAt,
      List<Object> row,
      boolean isResolutionRequired,
      Runnable acknowledge) {}

  Html ofJobs(List<WorkConflict> conflicts) {
    return render(
        "Conflicts",
        List.of("Key", "Reason", "Next step", "Reported"),
        conflicts.stream().map(this::entry).toList());
  }

  Html withoutJob(List<ForeignOperation> operations) {
    boolean showsScopes = !operations.isEmpty() && context.showsScopes();
    return render(
        "Conflicts without a job",
        List.of("Reference", "Job type", "Source", "Reported", "Action"),
        operations.stream().map(each -> entry(each, showsScopes)).toList());
  }

  private Entry entry(WorkConflict conflict) {
    String reason = Labels.conflict(conflict.kind());
    return new Entry(
        conflict.work().contract()
            + ": "
            + reason
            + (conflict.isResolutionRequired() ? ", and the effect is unknown" : ""),
        conflict.work().workId() + "/" + conflict.number(),
        conflict.recordedAt(),
        List.of(
            context.link(conflict.work()),
            reason,
            conflict.isResolutionRequired() ? "Record the outcome" : "Check and acknowledge",
            Labels.timestamp(conflict.recordedAt())),
        conflict.isResolutionRequired(),
        () -> context.operator().acknowledge(conflict, context.audit()));
  }

  private Entry entry(ForeignOperation operation, boolean showsScopes) {
    return new Entry(
        "%s: %s %s a provider key, source %s"
            .formatted(
                String.join(", ", operation.contracts()),
                operation.rejectionCode().isPresent() ? "Rejections" : "Operations",
                operation.providerKey().isPresent() ? "with" : "without",
                operation.source()),
        operation.id().toString(),
        operation.recordedAt(),
        new ForeignOperationRow(context).row(operation, showsScopes),
        false,
        () -> context.operator().settlements().acknowledge(operation, context.audit()));
  }

  private Html render(String title, List<String> columns, List<Entry> entries) {
    var groups =
        entries.stream()
            .collect(Collectors.groupingBy(Entry::group, LinkedHashMap::new, Collectors.toList()))
            .values();
    return Html.of(
        "{}{}{}",
        Layout.table(
            title,
            columns,
            groups.stream()
                .flatMap(group -> group.stream().limit(ROWS_PER_GROUP))
                .map(Entry::row)
                .toList()),
        groups.stream().filter(group -> group.size() > 1).map(this::summary).toList(),
        entries.size() < PAGE_SIZE
            ? Html.EMPTY
            : Html.of(
                "<p>Only the newest {} are counted. <code>fence conflicts list</code> shows all.</p>",
                Labels.count(PAGE_SIZE)));
  }

  private Html summary(List<Entry> group) {
    Entry first = group.get(0);
    String count = Labels.count(group.size());
    return Html.of(
        "<p>{} conflicts of {}.{}</p>{}",
        count,
        first.group,
        group.size() > ROWS_PER_GROUP ? " The newest " + ROWS_PER_GROUP + " are shown." : "",
        first.isResolutionRequired
            ? Html.EMPTY
            : context.form(
                PATH,
                "conflicts " + first.group,
                Html.hidden(Map.of("group", first.group)),
                Html.button("acknowledge", "Acknowledge all " + count)));
  }

  @Override
  public String subject() {
    return "conflicts " + context.field("group");
  }

  @Override
  public ConsoleResponse preview(ConfirmationPage page) {
    List<Entry> group = submitted(Instant.MAX);
    if (group.isEmpty()) {
      return page.unavailable(
          "/attention", "None of these conflicts can be acknowledged.", Html.EMPTY);
    }
    Html details =
        Html.of(
            "<p>{}.</p><p>These conflicts are no longer listed as problems. No job changes, and nothing is sent.</p>{}",
            context.field("group"),
            Layout.table(
                "Conflicts",
                List.of("Conflict", "Reported"),
                group.stream()
                    .map(
                        each -> List.<Object>of(each.row.get(0), Labels.timestamp(each.recordedAt)))
                    .toList()));
    // Only the conflicts that the user has seen may be acknowledged. So the form carries the time
    // of the newest, which excludes later ones, and a digest that reveals any other change.
    return page.offer(
        "/attention",
        Plan.harmless("Acknowledge " + Labels.count(group.size(), "conflict", "conflicts"), details)
            .pin("until", group.get(0).recordedAt.toString())
            .pin("shown", digest(group)));
  }

  @Override
  public ConsoleResponse execute() {
    List<Entry> group = submitted(Instant.parse(context.field("until")));
    // An empty group is no error: its conflicts are already closed, as after a second click.
    if (!group.isEmpty() && !digest(group).equals(context.field("shown"))) {
      return ErrorPage.of(
          context.request(),
          409,
          "Nothing was changed: the conflicts differ from the preview. Go back and reload it.");
    }
    group.forEach(each -> each.acknowledge.run());
    return ConsoleResponse.redirect(context.path("/attention"));
  }

  /**
   * Returns the open conflicts of the submitted group that were recorded up to a time, newest
   * first.
   */
  private List<Entry> submitted(Instant until) {
    return Stream.concat(
            context.operator().conflicts().stream().map(this::entry),
            context.operator().settlements().foreignOperations().stream()
                .map(each -> entry(each, false)))
        .filter(
            each -> each.group.equals(context.field("group")) && !each.recordedAt.isAfter(until))
        .toList();
  }

  private static String digest(List<Entry> group) {
    String ids = group.stream().map(Entry::id).collect(Collectors.joining(" "));
    return UUID.nameUUIDFromBytes(ids.getBytes(StandardCharsets.UTF_8)).toString();
  }
}
