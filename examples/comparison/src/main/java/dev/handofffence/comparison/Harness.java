package dev.handofffence.comparison;

import dev.handofffence.comparison.ProviderServer.TrackedPayment;
import dev.handofffence.comparison.Result.Status;
import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Runs payments in worker processes and injects faults. Each payment has a {@link Scenario}, which
 * specifies a fault and the step of the attempt at which the fault occurs. If the fault is a killed
 * or frozen worker, the payment's attempt blocks at that step. Once all such attempts are blocked,
 * the harness sends SIGKILL or SIGSTOP to the workers.
 */
final class Harness implements AutoCloseable {

  private static final int SPARE_THREADS = 8;
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final PaymentDatabase database;
  private final ProviderServer provider;
  private final Progress progress;
  private int lastId;

  Harness(PostgresServer server, List<Class<? extends Library>> libraries, Progress progress)
      throws IOException {
    this.provider = new ProviderServer();
    this.progress = progress;
    progress.begin("creating the tables");
    try {
      this.database = new PaymentDatabase(server, new ProviderClient(provider.url()), libraries);
    } catch (IOException | RuntimeException e) {
      provider.close();
      throw new GaveUpException(progress.describe(), e);
    } finally {
      progress.end();
    }
  }

  List<Library> libraries() {
    return database.libraries();
  }

  /**
   * Runs one payment for each combination of a scenario and a {@link Strategy}, which is an
   * implementation of the payment job, unless its library does not support the scenario. Scenarios
   * that kill workers cannot be mixed with scenarios that freeze workers.
   *
   * @throws GaveUpException if a step fails, or a payment makes no progress for five minutes
   */
  List<Result> run(List<Scenario> scenarios, List<Strategy> strategies, Load load) {
    List<Fault> faults =
        scenarios.stream().map(Scenario::fault).filter(Fault::stopsProcess).distinct().toList();
    if (faults.size() > 1) {
      throw new IllegalArgumentException("Use a separate run for each of " + faults);
    }
    List<TrackedPayment> all = new ArrayList<>();
    for (Scenario scenario : scenarios) {
      strategies.stream()
          .filter(strategy -> database.library(strategy.library()).supports(scenario.change()))
          .forEach(strategy -> all.add(newPayment(strategy, scenario)));
    }
    try {
      return run(
          all,
          strategies.stream().map(Strategy::library).distinct().toList(),
          load,
          scenarios.get(0).change() == Change.FAILOVER);
    } catch (IOException | RuntimeException e) {
      throw new GaveUpException(progress.describe(), e);
    } finally {
      progress.end();
    }
  }

  private List<Result> run(
      List<TrackedPayment> all,
      List<? extends Class<? extends Library>> libraries,
      Load load,
      boolean failsOver)
      throws IOException {
    List<TrackedPayment> blocked =
        all.stream().filter(tracked -> tracked.payment.scenario().fault().stopsProcess()).toList();
    List<TrackedPayment> others = all.stream().filter(each -> !blocked.contains(each)).toList();
    List<List<TrackedPayment>> blockedByLibrary =
        libraries.stream()
            .map(type -> blocked.stream().filter(each -> each.payment.library() == type).toList())
            .toList();
    int threads = blockedByLibrary.stream().mapToInt(List::size).max().orElse(0) + SPARE_THREADS;
    try (var workers = new WorkerProcesses(database, provider.url(), threads, libraries);
        var replacement =
            new WorkerProcesses(
                database, provider.url(), Math.min(threads, load.inFlight()), libraries)) {
      progress.begin(
          "starting " + load.processes() + " worker process" + (load.processes() == 1 ? "" : "es"));
      if (failsOver) {
        blocked.forEach(this::enqueue);
        database.copyToStandby();
      }
      workers.start(load.processes());
      progress.begin(
          "running "
              + perStrategy(others)
              + " of the "
              + perStrategy(all)
              + " payments per strategy");
      feed(others, this::enqueue, load, workers, each -> each.injector.isResumedAttemptFinished());
      List<TrackedPayment> failed =
          others.stream().filter(each -> each.payment.scenario().fault().failsRequest()).toList();
      if (!failed.isEmpty()) {
        progress.begin(
            "retrying or looking up the " + perStrategy(failed) + " that got no clear answer");
        awaitEach(failed, workers, tracked -> !database.maySend(tracked.payment));
      }
      // A job that only looks up its charge can continue on the next worker.
      awaitEach(others, workers, tracked -> !database.maySend(tracked.payment));
      others.forEach(tracked -> tracked.isListingHeld = false);
      if (blocked.isEmpty()) {
        awaitEach(others, workers, this::hasFinalStatus);
        workers.shutDown();
      } else {
        progress.begin(
            "running the other " + perStrategy(blocked) + " until just before their workers fail");
        // One library at a time, so that an attempt with a fixed timeout need not wait for slow
        // polls.
        for (List<TrackedPayment> payments : blockedByLibrary) {
          Consumer<TrackedPayment> start = failsOver ? enqueued -> {} : this::enqueue;
          feed(payments, start, load, workers, tracked -> tracked.injector.isReached());
        }
        inject(blocked, workers, replacement);
        progress.begin("counting the charges");
        List<TrackedPayment> lagging =
            others.stream().filter(each -> each.payment.scenario().fault().lags()).toList();
        awaitEach(lagging, replacement, this::hasFinalStatus);
        replacement.shutDown();
      }
      return all.stream().map(this::result).toList();
    }
  }

  private void inject(
      List<TrackedPayment> blocked, WorkerProcesses workers, WorkerProcesses replacement)
      throws IOException {
    Fault fault = blocked.get(0).payment.scenario().fault();
    if (fault == Fault.KILL) {
      workers.kill();
    } else {
      workers.signal("STOP");
    }
    progress.begin(
        (fault == Fault.KILL ? "killing" : "freezing")
            + " the workers with these "
            + perStrategy(blocked)
            + " in flight");
    if (blocked.stream()
        .anyMatch(tracked ->
            tracked.payment.scenario().change() != Change.NONE && tracked.injector.isTakenOver())) {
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
    progress.begin("letting a new worker take over after " + Library.LEASE.toSeconds() + " s");
    replacement.start(1);
    long resumeAt = System.nanoTime() + Library.LEASE.multipliedBy(4).toNanos();
    awaitEach(
        blocked,
        replacement,
        tracked ->
            hasFinalStatus(tracked) || (fault != Fault.KILL && System.nanoTime() - resumeAt > 0));
    blocked.forEach(tracked -> tracked.injector.release());
    if (fault != Fault.KILL) {
      progress.begin("resuming the frozen workers");
      workers.signal("CONT");
      // A shutdown cancels attempts, so first wait to see whether the resumed ones still send.
      awaitEach(blocked, workers, tracked -> tracked.injector.isResumedAttemptFinished());
      workers.shutDown();
      awaitEach(blocked, replacement, this::hasFinalStatus);
    }
  }

  private TrackedPayment newPayment(Strategy strategy, Scenario scenario) {
    Payment payment = new Payment(++lastId, strategy.library(), strategy.style(), scenario);
    return provider.track(payment, this::applyChange);
  }

  private void enqueue(TrackedPayment tracked) {
    database.enqueue(tracked.payment);
  }

  private void applyChange(TrackedPayment tracked) {
    database.applyChange(tracked.payment, () -> tracked.isRevoked = true);
  }

  private boolean hasFinalStatus(TrackedPayment tracked) {
    return database.finalStatus(tracked.payment).isPresent();
  }

  private Result result(TrackedPayment tracked) {
    Status status = database.finalStatus(tracked.payment).orElseThrow();
    return new Result(tracked.payment, tracked.charges(), tracked.isChargedLate, status);
  }

  /**
   * Starts each payment as soon as the load permits, and waits until all meet a condition. A slow
   * machine thus takes longer in total, but not much longer for one attempt, which has time limits.
   */
  private void feed(
      List<TrackedPayment> payments,
      Consumer<TrackedPayment> start,
      Load load,
      WorkerProcesses workers,
      Predicate<TrackedPayment> isDone) {
    List<TrackedPayment> inFlight = new ArrayList<>();
    for (int started = 0; started < payments.size() || !inFlight.isEmpty(); ) {
      count(started - inFlight.size(), payments);
      if (started < payments.size() && inFlight.size() < load.inFlight()) {
        TrackedPayment next = payments.get(started++);
        start.accept(next);
        inFlight.add(next);
      } else {
        await(inFlight.get(0), workers, Duration.ofMillis(10), () -> inFlight.removeIf(isDone));
      }
    }
  }

  private void awaitEach(
      List<TrackedPayment> payments, WorkerProcesses workers, Predicate<TrackedPayment> isDone) {
    for (int done = 0; done < payments.size(); done++) {
      TrackedPayment tracked = payments.get(done);
      count(done, payments);
      await(tracked, workers, Duration.ofMillis(100), () -> isDone.test(tracked));
    }
  }

  private void count(int done, List<TrackedPayment> payments) {
    int total = perStrategy(payments);
    progress.count(done * total / payments.size(), total);
  }

  /** Counts payments as the tables do: a scenario counts once, however many strategies run it. */
  private static int perStrategy(List<TrackedPayment> payments) {
    return (int)
        payments.stream()
            .filter(each -> each.payment.strategy().equals(payments.get(0).payment.strategy()))
            .count();
  }

  private void await(
      TrackedPayment awaited, WorkerProcesses workers, Duration interval, BooleanSupplier isDone) {
    try {
      Awaitility.await()
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .pollInterval(interval)
          .atMost(PATIENCE)
          .until(() -> {
            workers.requireAlive();
            return isDone.getAsBoolean();
          });
    } catch (ConditionTimeoutException e) {
      Payment payment = awaited.payment;
      throw new IllegalStateException(
          "Payment %s on %s has made no progress for %s minutes."
              .formatted(
                  payment.id(), database.library(payment.library()).name(), PATIENCE.toMinutes()),
          e);
    }
  }

  @Override
  public void close() {
    provider.close();
    database.close();
  }
}
