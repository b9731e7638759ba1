package dev.handofffence.comparison;

import dev.handofffence.comparison.ProviderServer.TrackedPayment;
import dev.handofffence.comparison.Result.Status;
import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.awaitility.Awaitility;

/**
 * Runs payments in worker processes and injects faults. Each payment has a {@link Scenario}, which
 * specifies a fault and the step of the attempt at which the fault occurs. If the fault is a killed
 * or frozen worker, the payment's attempt blocks at that step. Once all such attempts are blocked,
 * the harness sends SIGKILL or SIGSTOP to the workers.
 */
final class Harness implements AutoCloseable {

  private static final int SPARE_THREADS = 8;

  private final PaymentDatabase database;
  private final ProviderServer provider;
  private final Consumer<String> progress;
  private int lastId;

  Harness(PostgresServer server, Consumer<String> progress) throws IOException {
    this.database = new PaymentDatabase(server);
    this.provider = new ProviderServer();
    this.progress = progress;
  }

  DataSource dataSource() {
    return database.pool;
  }

  /**
   * Runs one payment for each combination of a scenario and a {@link Strategy}, which is an
   * implementation of the payment job. Scenarios that kill workers cannot be mixed with scenarios
   * that freeze workers.
   */
  List<Result> run(List<Scenario> scenarios, List<Strategy> strategies, int processes)
      throws IOException {
    List<Fault> faults =
        scenarios.stream().map(Scenario::fault).filter(Fault::stopsProcess).distinct().toList();
    if (faults.size() > 1) {
      throw new IllegalArgumentException("Use a separate run for each of " + faults);
    }
    List<TrackedPayment> all =
        scenarios.stream()
            .flatMap(scenario -> strategies.stream().map(s -> newPayment(s, scenario)))
            .toList();
    List<TrackedPayment> blocked =
        all.stream().filter(tracked -> tracked.payment.scenario().fault().stopsProcess()).toList();
    int threads = blocked.size() + SPARE_THREADS;
    try (var workers = new WorkerProcesses(database.url, provider.url(), threads);
        var replacement = new WorkerProcesses(database.url, provider.url(), SPARE_THREADS)) {
      progress.accept(
          "starting " + processes + (processes == 1 ? " worker process" : " worker processes"));
      boolean failsOver = scenarios.get(0).change() == Change.FAILOVER;
      if (failsOver) {
        blocked.forEach(tracked -> database.enqueue(tracked.payment));
        database.copyToStandby();
      }
      workers.start(processes);
      progress.accept("running " + all.size() + " payments");
      List<TrackedPayment> others =
          all.stream().filter(tracked -> !blocked.contains(tracked)).toList();
      others.forEach(tracked -> database.enqueue(tracked.payment));
      awaitEach(others, "first attempt", tracked -> tracked.injector.isResumedAttemptFinished());
      awaitEach(others, "final status", this::hasFinalStatus);
      if (!failsOver) {
        blocked.forEach(tracked -> database.enqueue(tracked.payment));
      }
      awaitEach(blocked, "fault point", tracked -> tracked.injector.isReached());
      if (blocked.isEmpty()) {
        workers.shutDown();
      } else {
        inject(faults.get(0), blocked, workers, replacement);
      }
      return all.stream().map(this::result).toList();
    }
  }

  private void inject(
      Fault fault,
      List<TrackedPayment> blocked,
      WorkerProcesses workers,
      WorkerProcesses replacement)
      throws IOException {
    if (fault == Fault.KILL) {
      workers.kill();
    } else {
      workers.signal("STOP");
    }
    progress.accept(
        (fault == Fault.KILL ? "SIGKILL" : "SIGSTOP")
            + " with "
            + blocked.size()
            + " payments in flight");
    if (blocked.stream()
        .anyMatch(
            tracked ->
                tracked.payment.scenario().change() != Change.NONE
                    && tracked.injector.isTakenOver())) {
      throw new IllegalStateException(
          "A lease expired before the fault was injected. Repeat the run with less load.");
    }
    switch (blocked.get(0).payment.scenario().change()) {
      case FAILOVER -> database.failOver();
      case KEY_EXPIRES -> {
        database.advanceTime(Duration.ofHours(25));
        blocked.forEach(TrackedPayment::forgetKeys);
      }
      default -> blocked.forEach(tracked -> database.applyChange(tracked.payment));
    }
    progress.accept(
        "a new worker takes over when the " + WorkerMain.LEASE.toSeconds() + " s leases expire");
    replacement.start(1);
    awaitEach(blocked, "takeover", this::hasFinalStatus);
    blocked.forEach(tracked -> tracked.injector.release());
    if (fault == Fault.FREEZE) {
      progress.accept("SIGCONT");
      workers.signal("CONT");
      // A shutdown cancels attempts, so first wait to see whether the resumed ones still send.
      awaitEach(blocked, "resumed attempt", tracked -> tracked.injector.isResumedAttemptFinished());
      workers.shutDown();
      awaitEach(blocked, "final status", this::hasFinalStatus);
    }
    replacement.shutDown();
  }

  private TrackedPayment newPayment(Strategy strategy, Scenario scenario) {
    Payment payment = new Payment(++lastId, strategy, scenario);
    return provider.track(
        payment, new FaultInjector(scenario, () -> database.applyChange(payment)));
  }

  private boolean hasFinalStatus(TrackedPayment tracked) {
    return database.finalStatus(tracked.payment).isPresent();
  }

  private Result result(TrackedPayment tracked) {
    Status status = database.finalStatus(tracked.payment).orElseThrow();
    return new Result(tracked.payment, tracked.charges(), status, tracked.decision);
  }

  private static void awaitEach(
      List<TrackedPayment> payments, String description, Predicate<TrackedPayment> condition) {
    for (TrackedPayment tracked : payments) {
      Awaitility.await(
              description + " of " + tracked.payment + " (WORKER_LOG=warn shows worker logs)")
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .atMost(Duration.ofMinutes(5))
          .until(() -> condition.test(tracked));
    }
  }

  @Override
  public void close() {
    provider.close();
    database.close();
  }
}
