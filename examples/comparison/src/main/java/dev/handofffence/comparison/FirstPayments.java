package dev.handofffence.comparison;

import dev.handofffence.WorkState;
import dev.handofffence.comparison.ProviderServer.TrackedPayment;
import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.comparison.Scenario.Point;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The first two parts of the demo: one payment whose worker is killed after the charge, and the
 * three decisions of the fence. Each value is read from the provider or the library.
 */
record FirstPayments(Harness harness, Consumer<String> out) {

  private static final Strategy CRASHING =
      new Strategy(FenceLibrary.ShortLease.class, Style.LOOKUP);
  private static final Strategy DECIDING = new Strategy(FenceLibrary.class, Style.ONCE);
  private static final String EVENT_FORMAT = "   %-58s%-15s%s";

  /** Shows both parts, and returns the results of the three decisions. */
  List<Result> show() {
    out.accept(
        """

        1. One payment. Its worker charges a card at a simulated provider, and is killed before it can
           record that. A queue that simply runs the job again would charge the card twice.
        """);
    TrackedPayment crashing =
        harness.newPayment(CRASHING, Scenario.of(Fault.KILL, Point.AFTER_SEND));
    List<TrackedPayment> deciding =
        Stream.of(Change.NONE, Change.CUSTOMER_WITHDRAWS, Change.TENANT_DISABLED)
            .map(change -> harness.newPayment(DECIDING, Scenario.UNDISTURBED.with(change)))
            .toList();
    try (var worker = harness.newWorkers(List.of(CRASHING.library(), DECIDING.library()));
        var replacement = harness.newWorkers(List.of(CRASHING.library()))) {
      // These run first, which saves a process and warms this one up for the short lease.
      worker.start(1);
      deciding.forEach(harness::enqueue);
      harness.awaitEach(
          deciding,
          worker,
          each -> each.injector.isResumedAttemptFinished() && harness.hasFinalStatus(each));
      showCrash(crashing, worker, replacement);
    } catch (IOException | RuntimeException e) {
      throw new GaveUpException("running the first payments", e);
    }
    List<Result> decisions = deciding.stream().map(harness::result).toList();
    showDecisions(decisions);
    return decisions;
  }

  private void showCrash(
      TrackedPayment tracked, WorkerProcesses worker, WorkerProcesses replacement)
      throws IOException {
    List<TrackedPayment> payment = List.of(tracked);
    out.accept(EVENT_FORMAT.formatted("", "Charges at", "Handoff Fence:"));
    out.accept(EVENT_FORMAT.formatted("", "the provider", "was it charged?"));
    harness.enqueue(tracked);
    harness.awaitEach(payment, worker, each -> each.injector.isReached());
    worker.kill();
    tracked.injector.release();
    showEvent("The card is charged, and the worker's process is killed.", tracked);

    replacement.start(1);
    harness.awaitEach(payment, replacement, each -> job(each).state() != WorkState.LEASED);
    showEvent("A new worker takes over, and does not send again.", tracked);

    harness.awaitEach(payment, replacement, harness::hasFinalStatus);
    showEvent("It asks the provider, which lists the charge.", tracked);
    out.accept(
        "\n   The job has %s, and the shop has booked %s as %s."
            .formatted(
                lower(job(tracked).state()),
                tracked.payment.key(),
                lower(harness.result(tracked).status())));
    replacement.shutDown();
  }

  private void showEvent(String event, TrackedPayment tracked) {
    out.accept(EVENT_FORMAT.formatted(event, tracked.charges(), lower(job(tracked).effect())));
  }

  private WorkView job(TrackedPayment tracked) {
    return WorkOperator.of(harness.dataSource())
        .list(WorkFilter.byKey(tracked.payment.key()), 1)
        .get(0);
  }

  private static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  private void showDecisions(List<Result> results) {
    out.accept(
        """

        2. Right before each charge, one database transaction, the fence, checks that the worker still
           owns the job and that the shop still wants the charge. Three more payments:
        """);
    String format = "   %-41s%-32s%s";
    out.accept(format.formatted("After the job had started", "Decision", "Charges"));
    List<String> changes =
        List.of(
            "nothing changed",
            "the customer withdrew the authorization",
            "an operator disabled the tenant");
    for (int i = 0; i < results.size(); i++) {
      String decision =
          switch (results.get(i).decision()) {
            case "prepared" -> "cleared to send";
            case "denied" -> "denied by the shop's check";
            default -> "refused by the library";
          };
      out.accept(format.formatted(changes.get(i), decision, results.get(i).charges()));
    }
  }
}
