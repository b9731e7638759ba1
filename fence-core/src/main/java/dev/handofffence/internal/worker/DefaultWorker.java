package dev.handofffence.internal.worker;

import dev.handofffence.CancellationSource;
import dev.handofffence.Problem;
import dev.handofffence.internal.dispatch.Partition;
import dev.handofffence.internal.thread.Backoff;
import dev.handofffence.internal.thread.Threads;
import dev.handofffence.internal.worker.Claimer.ClaimStatus;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import dev.handofffence.worker.WorkerHealth.State;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A background worker: runs the claim loop, evaluates health and coordinates shutdown. */
final class DefaultWorker implements Worker {

  private static final Logger LOG = LoggerFactory.getLogger(DefaultWorker.class);

  /** A worker that has been busy for this long stops requesting notifications. */
  private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The number of consecutive claims after which claims get their own connection. */
  private static final int LOAD_THRESHOLD = 4;

  private static final long BLOCKED_THRESHOLD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long shutdown waits for each thread. A thread that is blocked on its pool exits later. */
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(1);

  private final WorkerContext context;
  private final WorkerConfig config;
  private final Engine engine;
  private final Claimer claimer;
  private final Loop loop;
  private final Heartbeat heartbeat;
  private final ReconciliationLoop reconciliations;
  private final CompletionLoop completions;
  private final Loop schedules;
  private final Backoff pollBackoff;
  private final CancellationSource stop = new CancellationSource();
  private final CountDownLatch terminated = new CountDownLatch(1);

  private volatile boolean hasPolled;
  private volatile boolean isIdle;
  private volatile boolean isNotified;
  private volatile long idleAt = System.nanoTime() - BUSY_NANOS;
  private volatile long stopDeadline = System.nanoTime() + Duration.ofDays(365).toNanos();
  private volatile boolean timedOut;
  private boolean draining;

  /** Consecutive claims without an empty poll or a long wait. Confined to the claim thread. */
  private int consecutiveClaims;

  /** Whether a notification ended the last wait. Confined to the claim thread. */
  private boolean followsNotification;

  private long claimedAt = System.nanoTime();

  private DefaultWorker(WorkerContext context) {
    this.context = context;
    this.config = context.config();
    this.engine = new Engine(context, true, this::wakeCompletions, this::wake);
    this.claimer = new Claimer(engine, new FairScheduler(System::nanoTime));
    this.loop = new Loop("claims", "Claiming jobs", this::iterate, engine::endClaiming);
    this.heartbeat =
        new Heartbeat(
            config,
            context.leases().server(),
            engine.connections().heartbeat(),
            engine.rollups(),
            this::isWaitingForJobs,
            this::wake);
    this.reconciliations =
        new ReconciliationLoop(
            context, engine.connections().forSharedPolls(), this::mayClaim, stop.token());
    this.completions =
        new CompletionLoop(
            context,
            engine.connections().main(),
            engine.connections().forSharedPolls(),
            () -> mayClaim() && !isDraining(),
            Threads.pool("callback"));
    this.schedules =
        new Loop(
            "schedules",
            "Firing schedules",
            new ScheduleTask(
                config,
                engine.connections(),
                () -> claimer.hasSchedules() && mayClaim() && !isDraining(),
                this::wake),
            () -> {});
    this.pollBackoff =
        new Backoff(config.minPollInterval(), config.maxPollInterval(), new SplittableRandom());
  }

  static DefaultWorker start(WorkerContext context) {
    PoolSize.check(context.config());
    DefaultWorker worker = new DefaultWorker(context);
    worker.heartbeat.loop().start();
    worker.loop.start();
    worker.reconciliations.start();
    worker.completions.start();
    worker.schedules.start();
    return worker;
  }

  private void wake() {
    isNotified = true;
    loop.wake();
  }

  private void wakeCompletions(Partition partition) {
    completions.expectEvent(partition);
  }

  /** Claims one batch and returns the delay until the next iteration, in nanoseconds. */
  private long iterate() throws SQLException {
    context.attempts().releaseOverdue();
    engine.open();
    if (!mayClaim()) {
      engine.connections().releaseBorrowed();
      isIdle = false;
      return RECHECK_NANOS;
    }
    if (isNotified) {
      isNotified = false;
      claimer.expectWork();
      followsNotification = true;
      resetPollInterval();
    }
    ClaimStatus status = claimer.claim(Integer.MAX_VALUE);
    hasPolled = true;
    trackLoad(status);
    if (status == ClaimStatus.NOTHING) {
      idleAt = System.nanoTime();
      isIdle = true;
      followsNotification = false;
      long delay = Math.min(pollBackoff.next(), claimer.nanosUntilNextDue());
      if (delay > BUSY_NANOS) {
        engine.connections().releaseBorrowed();
      }
      return context.attempts().hasPrefetched() ? Math.min(delay, Claimer.SLOT_WAIT_NANOS) : delay;
    }
    isIdle = false;
    resetPollInterval();
    if (status == ClaimStatus.NO_CAPACITY) {
      claimer.awaitCapacity();
    }
    return 0;
  }

  /**
   * Resets the poll backoff, unless a notification woke this worker and it still requests
   * notifications. In that case, frequent polls would only compete with the notified workers.
   */
  private void resetPollInterval() {
    if (!followsNotification || !heartbeat.requestsNotifications()) {
      pollBackoff.reset();
    }
  }

  private void trackLoad(ClaimStatus status) {
    if (status == ClaimStatus.WORK) {
      claimedAt = System.nanoTime();
      consecutiveClaims = Math.min(LOAD_THRESHOLD, consecutiveClaims + 1);
    } else if (status == ClaimStatus.NOTHING || System.nanoTime() - claimedAt > BUSY_NANOS) {
      consecutiveClaims = 0;
    }
    engine.connections().setUnderLoad(consecutiveClaims == LOAD_THRESHOLD);
  }

  /** The worker claims nothing while a connection is missing or a loop is failing or blocked. */
  private boolean mayClaim() {
    return heartbeat.isRegistered()
        && !heartbeat.drainRequested()
        && heartbeat.loop().isHealthy()
        && engine.isHealthy()
        && blockedLoop().isEmpty();
  }

  private boolean isWaitingForJobs() {
    return isIdle || System.nanoTime() - idleAt < BUSY_NANOS;
  }

  @Override
  public WorkerHealth health() {
    Optional<Outage> outage = outage();
    State state;
    if (hasStopped()) {
      state = State.STOPPED;
    } else if (outage.isPresent()) {
      state = outage.get().state;
    } else if (isDraining()) {
      state = State.DRAINING;
    } else {
      state = heartbeat.isRegistered() && hasPolled ? State.HEALTHY : State.NOT_STARTED;
    }
    Optional<HealthIssue> issue = outage.map(Outage::issue).or(this::nonBlockingIssue);
    return new HealthSnapshot(
        state,
        issue.map(HealthIssue::problem),
        issue.map(HealthIssue::detail),
        engine.attempts(attempt -> true).size() + reconciliations.open().count(),
        context.attempts().slots(),
        context.attempts().stuck().size());
  }

  private record Outage(State state, HealthIssue issue) {}

  /** Returns the failure that prevents the worker from claiming jobs, if any. */
  private Optional<Outage> outage() {
    return loops()
        .filter(Loop::hasDied)
        .findFirst()
        .map(dead -> stalled("the thread " + dead.name() + " terminated unexpectedly"))
        .or(() -> issues().findFirst().map(DefaultWorker::outage))
        .or(this::blockedLoop)
        .or(
            () ->
                stuckCalls()
                    .filter(any -> context.attempts().areAllStuck(stallThresholdNanos()))
                    .map(issue -> new Outage(State.STALLED, issue)));
  }

  /**
   * Detects a loop that is blocked on a lock, the server, a pool or a {@link
   * dev.handofffence.WorkListener}, well before the stall threshold.
   */
  private Optional<Outage> blockedLoop() {
    return loops()
        .filter(
            each ->
                each.nanosInIteration() > Math.min(BLOCKED_THRESHOLD_NANOS, stallThresholdNanos()))
        .max(Comparator.comparingLong(Loop::nanosInIteration))
        .map(
            slow -> {
              String detail =
                  "the thread " + slow.name() + " is blocked on the database or a listener";
              return slow.nanosInIteration() > stallThresholdNanos()
                  ? stalled(detail)
                  : outage(new HealthIssue(Problem.STORE_BUSY, detail));
            });
  }

  private long stallThresholdNanos() {
    return config.stallThreshold().toNanos();
  }

  private static Outage stalled(String detail) {
    return new Outage(State.STALLED, new HealthIssue(Problem.WORKER_STALLED, detail));
  }

  private static Outage outage(HealthIssue issue) {
    boolean isTransient =
        issue.problem() == Problem.STORE_UNAVAILABLE
            || issue.problem() == Problem.STORE_BUSY
            || issue.problem() == Problem.STALE_TIMELINE;
    return new Outage(isTransient ? State.UNAVAILABLE : State.INCOMPATIBLE, issue);
  }

  private Stream<Loop> loops() {
    return Stream.concat(Stream.of(heartbeat.loop(), loop), engine.loops().stream());
  }

  private Stream<HealthIssue> issues() {
    return loops().map(Loop::issue).filter(Objects::nonNull);
  }

  /** Returns an issue that does not prevent claiming, if any. */
  private Optional<HealthIssue> nonBlockingIssue() {
    return stuckCalls()
        .or(() -> context.activeReconciliations().issue())
        .or(() -> Optional.ofNullable(reconciliations.loop().issue()))
        .or(() -> completions.issue())
        .or(() -> Optional.ofNullable(schedules.issue()))
        .or(this::failover);
  }

  private Optional<HealthIssue> failover() {
    return context
        .leases()
        .server()
        .unacknowledgedFailover()
        .map(
            id ->
                new HealthIssue(
                    Problem.FAILOVER_DETECTED, "failover " + id + " is not acknowledged"));
  }

  private Optional<HealthIssue> stuckCalls() {
    List<Attempt> stuck = context.attempts().stuck();
    return stuck.isEmpty()
        ? Optional.empty()
        : Optional.of(new HealthIssue(Problem.EXECUTORS_STUCK, context.attempts().describe(stuck)));
  }

  private boolean hasStopped() {
    return terminated.getCount() == 0;
  }

  private synchronized boolean isDraining() {
    return draining || heartbeat.drainRequested();
  }

  @Override
  public boolean drain(Duration timeout) {
    startDraining();
    return awaitTermination(timeout);
  }

  /** Cancels all running calls and waits for them. */
  private void stopNow(Duration timeout) {
    synchronized (this) {
      long deadline = System.nanoTime() + timeout.toNanos();
      stopDeadline = deadline - stopDeadline < 0 ? deadline : stopDeadline;
    }
    startDraining();
    engine.cancelAll();
    completions.abortAll();
    context.signals().execute(stop::cancel);
    awaitTermination(timeout.plus(JOIN_TIMEOUT).plus(JOIN_TIMEOUT));
  }

  @Override
  public void close() {
    if (!drain(config.drainTimeout())) {
      stopNow(config.stopTimeout());
    }
  }

  private boolean awaitTermination(Duration timeout) {
    return Threads.await(terminated, timeout) && !timedOut;
  }

  private synchronized void startDraining() {
    if (!draining) {
      Threads.start("stop", this::shutDown);
      draining = true; // set afterward, so that the next call retries if thread creation fails
      stopClaiming();
    }
  }

  private void stopClaiming() {
    engine.stats().drain();
    loop.stop();
    reconciliations.loop().stop();
    completions.loop().stop();
    schedules.stop();
  }

  /**
   * Stops claiming, waits for the attempts and stops the threads. Never accesses the database or a
   * pool, so the caller's timeout also holds during an outage.
   */
  private void shutDown() {
    stopClaiming();
    boolean isDone = false;
    while (!isDone && stopDeadline - System.nanoTime() > 0) {
      context.attempts().releasePrefetched(engine);
      isDone =
          engine.stats().open().awaitNone(RECHECK_NANOS)
              && reconciliations.open().count() == 0
              && completions.loop().join(Duration.ofNanos(RECHECK_NANOS))
              && completions.awaitIdle();
    }
    if (!isDone) {
      timedOut = true;
      LOG.warn(
          "{} attempts and {} reconcilers did not finish before stopTimeout; their jobs are left to recovery",
          engine.attempts(attempt -> true).size(),
          reconciliations.open().count());
    }
    heartbeat.loop().stop();
    schedules.join(JOIN_TIMEOUT);
    engine.stop(JOIN_TIMEOUT);
    loop.join(JOIN_TIMEOUT);
    heartbeat.loop().join(JOIN_TIMEOUT);

    terminated.countDown();
  }
}
