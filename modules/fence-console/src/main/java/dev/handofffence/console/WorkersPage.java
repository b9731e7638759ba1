package dev.handofffence.console;

import dev.handofffence.operator.WorkerView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The processes that run Work. */
final class WorkersPage {

  /** Four heartbeats without a report. */
  private static final Duration LOST = Duration.ofSeconds(60);

  private static final String WORKER = "worker";
  private static final String DRAIN = "drain";

  private final PageContext desk;

  WorkersPage(PageContext desk) {
    this.desk = desk;
  }

  static boolean isLost(WorkerView worker) {
    return worker.stoppedAt().isEmpty() && worker.sinceHeartbeat().compareTo(LOST) > 0;
  }

  static Html pill(WorkerView worker) {
    String state = state(worker);
    return Labels.pill(state, state);
  }

  private static String state(WorkerView worker) {
    if (worker.stoppedAt().isPresent()) {
      return "stopped";
    } else if (isLost(worker)) {
      return "lost";
    }
    return worker.drainRequestedAt().isPresent() ? "draining" : "running";
  }

  ConsoleResponse show() {
    return show(Html.NOTHING);
  }

  private ConsoleResponse show(Html notice) {
    List<WorkerView> workers = desk.operator().workers();
    Html list =
        workers.isEmpty()
            ? Layout.notice("plain", "No worker has registered yet.")
            : Layout.table("Workers", columns(), workers.stream().map(this::row).toList());
    return desk.page(
        "/workers",
        "Workers",
        Html.of(
            """
            {}{}<p>A draining worker ends its attempts and takes no more Work.</p>
            <p>After a restore from a backup,
            <a href="{}#restored">lock out all workers that were started before</a>.</p>
            """,
            notice,
            list,
            desk.path("/store")));
  }

  private List<String> columns() {
    List<String> columns = new ArrayList<>(List.of("Worker", "State", "Started", "Last report"));
    if (desk.mayDecide()) {
      columns.add("What you can do");
    }
    return columns;
  }

  private List<Object> row(WorkerView worker) {
    List<Object> cells =
        new ArrayList<>(
            List.of(
                worker.displayName(),
                pill(worker),
                Labels.moment(worker.startedAt()),
                Labels.length(worker.sinceHeartbeat()) + " ago"));
    if (desk.mayDecide()) {
      cells.add(worker.stoppedAt().isPresent() ? Html.NOTHING : form(worker));
    }
    return cells;
  }

  private Html form(WorkerView worker) {
    boolean isDraining = worker.drainRequestedAt().isPresent();
    return Html.of(
        """
        <form method="post" action="{}">{}<input type="hidden" name="worker" value="{}">
        <button name="action" value="{}">{}<span class="heard"> {}</span></button></form>""",
        desk.path("/workers"),
        desk.token(about(worker.workerId().toString())),
        worker.workerId(),
        isDraining ? "resume" : DRAIN,
        isDraining ? "Resume" : "Drain",
        worker.displayName());
  }

  private static String about(String worker) {
    return "worker " + worker;
  }

  ConsoleResponse decide() {
    ConsoleRequest request = desk.request();
    Optional<String> worker = request.parameter(WORKER);
    if (worker.isEmpty() || !desk.tokens().isOurs(request, about(worker.get()))) {
      return Messages.of(request, 403, Messages.STALE_FORM);
    }
    UUID id = UUID.fromString(worker.get());
    boolean isHeard =
        request.parameter("action").orElse("").equals(DRAIN)
            ? desk.operator().drain(id)
            : desk.operator().resume(id);
    return show(
        isHeard
            ? Layout.notice("good", "The worker hears that with its next report, within seconds.")
            : Layout.notice("bad", "That worker has stopped."));
  }
}
