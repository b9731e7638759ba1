package dev.handofffence.console;

import dev.handofffence.operator.WorkerView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Lists, drains and resumes workers. */
final class WorkersPage {

  private static final String WORKER = "worker";
  private static final String DRAIN = "drain";

  private final PageContext context;

  WorkersPage(PageContext context) {
    this.context = context;
  }

  static Html badge(WorkerView worker) {
    String state = state(worker);
    return Labels.badge(state, state);
  }

  private static String state(WorkerView worker) {
    if (worker.stoppedAt().isPresent()) {
      return "stopped";
    } else if (worker.isLost()) {
      return "lost";
    }
    return worker.drainRequestedAt().isPresent() ? "draining" : "running";
  }

  ConsoleResponse show() {
    return show(Html.EMPTY);
  }

  private ConsoleResponse show(Html message) {
    List<WorkerView> workers = context.operator().workers().list();
    Html list =
        workers.isEmpty()
            ? Layout.messageBox("plain", "No worker has registered yet.")
            : Layout.table("Workers", columns(), workers.stream().map(this::row).toList());
    return context.page(
        "/workers",
        "Workers",
        Html.of(
            """
            {}{}<p>A draining worker finishes its running attempts and claims no new jobs.</p>
            <p>After a restore from a backup,
            <a href="{}#restored">rotate the epoch</a>.</p>
            """,
            message,
            list,
            context.path("/store")));
  }

  private List<String> columns() {
    List<String> columns =
        new ArrayList<>(List.of("Worker", "State", "Started", "Last heartbeat", "Schema version"));
    if (context.canOperate()) {
      columns.add("Actions");
    }
    return columns;
  }

  private List<Object> row(WorkerView worker) {
    List<Object> cells =
        new ArrayList<>(
            List.of(
                worker.displayName(),
                badge(worker),
                Labels.timestamp(worker.startedAt()),
                Labels.duration(worker.sinceHeartbeat()) + " ago",
                worker.schemaVersion()));
    if (context.canOperate()) {
      cells.add(worker.stoppedAt().isPresent() ? Html.EMPTY : form(worker));
    }
    return cells;
  }

  private Html form(WorkerView worker) {
    boolean isDraining = worker.drainRequestedAt().isPresent();
    return Html.of(
        """
        <form method="post" action="{}">{}<input type="hidden" name="worker" value="{}">
        <button name="action" value="{}">{}<span class="sr-only"> {}</span></button></form>""",
        context.path("/workers"),
        context.token(subject(worker.workerId().toString())),
        worker.workerId(),
        isDraining ? "resume" : DRAIN,
        isDraining ? "Resume" : "Drain",
        worker.displayName());
  }

  /**
   * Returns the text that is signed to create the form's CSRF token. The token is then valid only
   * for this worker.
   */
  private static String subject(String worker) {
    return "worker " + worker;
  }

  ConsoleResponse submit() {
    ConsoleRequest request = context.request();
    Optional<String> worker = request.parameter(WORKER);
    if (worker.isEmpty() || !context.tokens().isValid(request, subject(worker.get()))) {
      return ErrorPage.of(request, 403, ErrorPage.STALE_FORM);
    }
    UUID id = UUID.fromString(worker.get());
    boolean isUpdated =
        context.field("action").equals(DRAIN)
            ? context.operator().workers().drain(id)
            : context.operator().workers().resume(id);
    return show(
        isUpdated
            ? Layout.messageBox("good", "The request takes effect at the next heartbeat.")
            : Layout.messageBox("bad", "That worker has stopped."));
  }
}
