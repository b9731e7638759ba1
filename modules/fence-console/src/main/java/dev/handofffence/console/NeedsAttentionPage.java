package dev.handofffence.console;

import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkerView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The first page: what will not go on by itself. */
final class NeedsAttentionPage {

  private static final Duration LATE = Duration.ofMinutes(5);

  private static final List<String> COLUMNS = List.of("Contract", "Why", "Work", "Oldest");

  private final PageContext desk;

  NeedsAttentionPage(PageContext desk) {
    this.desk = desk;
  }

  ConsoleResponse show() {
    List<WorkCount> counts = desk.operator().counts();
    List<Html> parts = new ArrayList<>();
    add(
        parts,
        "Waits for a decision",
        "These Works stay where they are until a person or a reconciler says what happened.",
        counts,
        count -> count.state() == WorkState.SUSPENDED);
    add(
        parts,
        "Gave up",
        Html.of(
            "No effect happened. When the cause is gone, run"
                + " <a href=\"{}?state=failed&amp;since=hour\">those of the last hour</a> again.",
            desk.path("/work")),
        counts,
        count -> count.state() == WorkState.FAILED);
    add(
        parts,
        "Fails and is tried again",
        "The codes are those of the last attempts.",
        counts,
        count -> count.state() == WorkState.READY && count.code().isPresent());
    add(
        parts,
        "Overdue",
        "No worker has taken them for five minutes: there are too few, or none has the contract.",
        counts,
        count -> isLate(count) && count.code().isEmpty());
    workers(parts);
    if (parts.isEmpty()) {
      parts.add(Layout.notice("good", "Nothing needs you. All Work goes on by itself."));
    }
    return desk.page("/", "Needs attention", Html.of("{}", parts));
  }

  private static boolean isLate(WorkCount count) {
    return count.state() == WorkState.READY && count.age().compareTo(LATE) > 0;
  }

  private void add(
      List<Html> parts,
      String title,
      Object explanation,
      List<WorkCount> counts,
      Predicate<WorkCount> which) {
    List<WorkCount> those = counts.stream().filter(which).toList();
    if (!those.isEmpty()) {
      parts.add(
          Html.of(
              "<section><h2>{} {}</h2><p>{}</p>{}</section>\n",
              title,
              Labels.pill(
                  Labels.lower(those.get(0).state()),
                  Labels.count(those.stream().mapToLong(WorkCount::count).sum())),
              explanation,
              Layout.table(title, COLUMNS, those.stream().map(this::row).toList())));
    }
  }

  private List<Object> row(WorkCount count) {
    String code = count.code().orElse("");
    return List.of(
        count.contract(),
        code.isEmpty() ? "no attempt yet" : Labels.why(code),
        Html.of(
            "<a href=\"{}?{}\">{}</a>",
            desk.path("/work"),
            Selection.of(count.contract(), count.state(), code).query(),
            Labels.count(count.count(), "Work", "Works")),
        Labels.length(count.age()));
  }

  private void workers(List<Html> parts) {
    List<List<Object>> rows =
        desk.operator().workers().stream()
            .filter(worker -> worker.stoppedAt().isEmpty())
            .filter(worker -> WorkersPage.isLost(worker) || worker.drainRequestedAt().isPresent())
            .map(NeedsAttentionPage::worker)
            .toList();
    if (!rows.isEmpty()) {
      parts.add(
          Html.of(
              "<section><h2>Workers</h2><p>Others take over what a lost worker had, when its leases"
                  + " have ended.</p>{}<p><a href=\"{}\">All workers</a></p></section>\n",
              Layout.table("Workers", List.of("Worker", "State", "Silent for"), rows),
              desk.path("/workers")));
    }
  }

  private static List<Object> worker(WorkerView worker) {
    return List.of(
        worker.displayName(), WorkersPage.pill(worker), Labels.length(worker.sinceHeartbeat()));
  }
}
