package dev.handofffence.comparison;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import dev.handofffence.comparison.ProviderServer.TrackedPayment;
import dev.handofffence.comparison.Result.Status;
import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

  Harness(
      PostgresServer server, List<Class<? extends Library>> libraries, Consumer<String> progress)
      throws IOException {
    this.provider = new ProviderServer();
    this.database = new PaymentDatabase(server, new ProviderClient(provider.url()), libraries);
    this.progress = progress;
  }

  List<Library> libraries() {
    return database.libraries();
  }

  DataSource dataSource() {
    return database.pool;
  }

  /**
   * Runs one payment for each combination of a scenario and a {@link Strategy}, which is an
   * implementation of the payment job, unless its library does not support the scenario. Scenarios
   * that kill workers cannot be mixed with scenarios that freeze workers.
   */
  List<Result> run(List<Scenario> scenarios, List<Strategy> strategies, int processes)
      throws IOException {
    List<Fault> faults =
        scenarios.stream().map(Scenario::fault).filter(Fault::stopsProcess).distinct().toList();
    if (faults.size() > 1) {
      throw new IllegalArgumentException("Use a separate run for each of " + faults);
    }
    List<TrackedPayment> all = new ArrayList<>();
    for (Strategy strategy : strategies) {
      scenarios.stream()
          .filter(scenario -> database.library(strategy.library()).supports(scenario.change()))
          .forEach(scenario -> all.add(newPayment(strategy, scenario)));
    }
    List<TrackedPayment> blocked =
        all.stream().filter(tracked -> tracked.payment.scenario().fault().stopsProcess()).toList();
    var libraries = strategies.stream().map(Strategy::library).distinct().toList();
    Map<Class<?>, List<TrackedPayment>> blockedByLibrary =
        blocked.stream()
            .collect(groupingBy(each -> each.payment.library(), LinkedHashMap::new, toList()));
    int threads =
        blockedByLibrary.values().stream().mapToInt(List::size).max().orElse(0) + SPARE_THREADS;
    try (var workers = new WorkerProcesses(database, provider.url(), threads, libraries);
        var replacement = new WorkerProcesses(database, provider.url(), threads, libraries)) {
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
      // One library at a time, so that an attempt with a fixed timeout need not wait for slow
      // polls.
      for (List<TrackedPayment> payments : blockedByLibrary.values()) {
        if (!failsOver) {
          payments.forEach(tracked -> database.enqueue(tracked.payment));
        }
        awaitEach(payments, "fault point", tracked -> tracked.injector.isReached());
      }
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
    if (fault == Fault.DISCONNECT) {
      database.disconnectWorkers();
    }
    switch (blocked.get(0).payment.scenario().change()) {
      case FAILOVER -> database.failOver();
      case KEY_EXPIRES -> {
        database.advanceTime(Duration.ofHours(25));
        blocked.forEach(TrackedPayment::forgetKeys);
      }
      default -> blocked.forEach(this::applyChange);
    }
    progress.accept(
        "a new worker takes over when the " + Library.LEASE.toSeconds() + " s leases expire");
    replacement.start(1);
    long resumeAt = System.nanoTime() + Library.LEASE.multipliedBy(4).toNanos();
    awaitEach(
        blocked,
        "takeover",
        tracked ->
            hasFinalStatus(tracked) || (fault != Fault.KILL && System.nanoTime() - resumeAt > 0));
    blocked.forEach(tracked -> tracked.injector.release());
    if (fault != Fault.KILL) {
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
    Payment payment = new Payment(++lastId, strategy.library(), strategy.style(), scenario);
    return provider.track(payment, this::applyChange);
  }

  private void applyChange(TrackedPayment tracked) {
    database.applyChange(tracked.payment, () -> tracked.isRevoked = true);
  }

  private boolean hasFinalStatus(TrackedPayment tracked) {
    return database.finalStatus(tracked.payment).isPresent();
  }

  private Result result(TrackedPayment tracked) {
    Status status = database.finalStatus(tracked.payment).orElseThrow();
    return new Result(
        tracked.payment, tracked.charges(), tracked.isChargedLate, status, tracked.decision);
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
