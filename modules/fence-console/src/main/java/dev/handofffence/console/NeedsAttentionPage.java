package dev.handofffence.console;

import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkerView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The home page: suspended, failed, retrying and overdue jobs, and lost or draining workers. */
final class NeedsAttentionPage {

  private static final Duration OVERDUE_AFTER = Duration.ofMinutes(5);

  private static final List<String> COLUMNS = List.of("Contract", "Reason", "Jobs", "Oldest");

  private final PageContext context;

  NeedsAttentionPage(PageContext context) {
    this.context = context;
  }

  ConsoleResponse show() {
    List<WorkCount> counts = context.operator().counts();
    List<Html> parts = new ArrayList<>();
    add(
        parts,
        "Suspended",
        "These jobs are waiting for an operator or a reconciler.",
        counts,
        count -> count.state() == WorkState.SUSPENDED);
    add(
        parts,
        "Failed",
        Html.of(
            "These jobs had no effect. Fix the cause, then retry the"
                + " <a href=\"{}?state=failed&amp;since=hour\">failures of the last hour</a>.",
            context.path("/work")),
        counts,
        count -> count.state() == WorkState.FAILED);
    add(
        parts,
        "Retrying",
        "Grouped by the code of the last attempt.",
        counts,
        count -> count.state() == WorkState.READY && count.code().isPresent());
    add(
        parts,
        "Overdue",
        "Due for over five minutes. Workers are saturated, or none handles the contract.",
        counts,
        count -> isLate(count) && count.code().isEmpty());
    workers(parts);
    if (parts.isEmpty()) {
      parts.add(Layout.notice("good", "Nothing needs attention."));
    }
    return context.page("/", "Needs attention", Html.of("{}", parts));
  }

  private static boolean isLate(WorkCount count) {
    return count.state() == WorkState.READY && count.age().compareTo(OVERDUE_AFTER) > 0;
  }

  private void add(
      List<Html> parts,
      String title,
      Object explanation,
      List<WorkCount> counts,
      Predicate<WorkCount> filter) {
    List<WorkCount> matching = counts.stream().filter(filter).toList();
    if (!matching.isEmpty()) {
      parts.add(
          Html.of(
              "<section><h2>{} {}</h2><p>{}</p>{}</section>\n",
              title,
              Labels.pill(
                  Labels.lower(matching.get(0).state()),
                  Labels.count(matching.stream().mapToLong(WorkCount::count).sum())),
              explanation,
              Layout.table(title, COLUMNS, matching.stream().map(this::row).toList())));
    }
  }

  private List<Object> row(WorkCount count) {
    String code = count.code().orElse("");
    return List.of(
        count.contract(),
        code.isEmpty() ? "no attempt yet" : Labels.reason(code),
        Html.of(
            "<a href=\"{}?{}\">{}</a>",
            context.path("/work"),
            Selection.of(count.contract(), count.state(), code).query(),
            Labels.count(count.count(), "job", "jobs")),
        Labels.duration(count.age()));
  }

  private void workers(List<Html> parts) {
    List<List<Object>> rows =
        context.operator().workers().stream()
            .filter(worker -> worker.stoppedAt().isEmpty())
            .filter(worker -> worker.isLost() || worker.drainRequestedAt().isPresent())
            .map(NeedsAttentionPage::worker)
            .toList();
    if (!rows.isEmpty()) {
      parts.add(
          Html.of(
              "<section><h2>Workers</h2><p>The jobs of a lost worker are recovered when their"
                  + " leases expire.</p>{}<p><a href=\"{}\">All workers</a></p></section>\n",
              Layout.table("Workers", List.of("Worker", "State", "Heartbeat age"), rows),
              context.path("/workers")));
    }
  }

  private static List<Object> worker(WorkerView worker) {
    return List.of(
        worker.displayName(), WorkersPage.pill(worker), Labels.duration(worker.sinceHeartbeat()));
  }
}
