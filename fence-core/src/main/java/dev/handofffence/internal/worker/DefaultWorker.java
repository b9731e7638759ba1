package dev.handofffence.internal.worker;

import dev.handofffence.CancellationSource;
import dev.handofffence.Problem;
import dev.handofffence.internal.thread.Backoff;
import dev.handofffence.internal.thread.Threads;
import dev.handofffence.internal.worker.Claimer.Found;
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

/** Takes Work until it is stopped, on threads of its own. */
final class DefaultWorker implements Worker {

  private static final Logger LOG = LoggerFactory.getLogger(DefaultWorker.class);

  /** Works of one trip; the places decide how many there really are. */
  private static final int MOST = Integer.MAX_VALUE;

  /** A host that has found Work for longer than this needs no notification. */
  private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long LONG_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** For threads to end when nothing is in their way; one that waits for its pool ends later. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private final WorkerContext parts;
  private final WorkerConfig options;
  private final Engine engine;
  private final Claimer taker;
  private final Loop loop;
  private final Heartbeat presence;
  private final ReconciliationLoop reconciling;
  private final CompletionLoop notices;
  private final Backoff polling;
  private final CancellationSource stop = new CancellationSource();
  private final CountDownLatch ended = new CountDownLatch(1);

  private volatile boolean hasLooked;
  private volatile boolean isIdle;
  private volatile boolean isNotified;
  private volatile long idleAt = System.nanoTime() - BUSY_NANOS;
  private volatile long givesUpAt = System.nanoTime() + Duration.ofDays(365).toNanos();
  private volatile boolean gaveUp;
  private boolean drains;

  private DefaultWorker(WorkerContext parts) {
    this.parts = parts;
    this.options = parts.options();
    this.engine = new Engine(parts, true, this::tellOfEnds, this::wake);
    this.taker = new Claimer(engine, new FairScheduler(System::nanoTime));
    this.loop = new Loop("host", "Taking Work", this::step, engine::endTaking);
    this.presence = new Heartbeat(options, this::hasNothingToDo, this::wake);
    this.reconciling = new ReconciliationLoop(parts, this::mayTake, stop.token());
    this.notices =
        new CompletionLoop(
            parts,
            () -> mayTake() && !isDraining(),
            Threads.pool("listener"),
            options.stallThreshold());
    this.polling =
        new Backoff(options.minPollInterval(), options.maxPollInterval(), new SplittableRandom());
  }

  /** Starts the threads; they connect by themselves. */
  static DefaultWorker start(WorkerContext parts) {
    PoolSize.check(parts.options());
    DefaultWorker host = new DefaultWorker(parts);
    host.presence.loop().start();
    host.loop.start();
    host.reconciling.start();
    host.notices.start();
    return host;
  }

  private void wake() {
    isNotified = true;
    loop.wake();
  }

  private void tellOfEnds() {
    notices.loop().wake();
  }

  /** Takes Work once; returns how long to pause. */
  private long step() throws SQLException {
    parts.attempts().handBackLate();
    engine.open();
    if (!mayTake()) {
      isIdle = false;
      return LOOK_NANOS;
    }
    if (isNotified) {
      isNotified = false;
      taker.expectWork();
    }
    Found found = taker.claim(MOST);
    hasLooked = true;
    if (found == Found.NOTHING) {
      idleAt = System.nanoTime();
      isIdle = true;
      long pause = Math.min(polling.next(), taker.nanosUntilNextDue());
      return parts.attempts().anyWaits() ? Math.min(pause, Claimer.ROOM_NANOS) : pause;
    }
    isIdle = false;
    polling.reset();
    if (found == Found.NO_ROOM) {
      taker.awaitRoom();
    }
    return 0;
  }

  /** Nothing is taken while a connection is missing or a thread makes no progress. */
  private boolean mayTake() {
    return presence.isRegistered()
        && !presence.drainRequested()
        && presence.loop().isSound()
        && engine.isWhole()
        && longWait().isEmpty();
  }

  private boolean hasNothingToDo() {
    return isIdle || System.nanoTime() - idleAt < BUSY_NANOS;
  }

  @Override
  public WorkerHealth health() {
    Optional<Standstill> standstill = standstill();
    State state;
    if (hasStopped()) {
      state = State.STOPPED;
    } else if (standstill.isPresent()) {
      state = standstill.get().state;
    } else if (isDraining()) {
      state = State.DRAINING;
    } else {
      state = presence.isRegistered() && hasLooked ? State.HEALTHY : State.NOT_STARTED;
    }
    Optional<HealthIssue> trouble = standstill.map(Standstill::trouble).or(this::lesserTrouble);
    return new HealthSnapshot(
        state,
        trouble.map(HealthIssue::problem),
        trouble.map(HealthIssue::detail),
        engine.attempts(attempt -> true).size() + reconciling.open().count(),
        parts.attempts().places(),
        parts.attempts().stuck().size());
  }

  private record Standstill(State state, HealthIssue trouble) {}

  /** Returns why the host takes no Work although it should. */
  private Optional<Standstill> standstill() {
    return loops()
        .filter(Loop::hasDied)
        .findFirst()
        .map(dead -> stale("the thread " + dead.name() + " has ended"))
        .or(() -> troubles().findFirst().map(DefaultWorker::standstill))
        .or(this::longWait)
        .or(
            () ->
                stuckCalls()
                    .filter(any -> parts.attempts().areAllStuck(staleNanos()))
                    .map(trouble -> new Standstill(State.STALLED, trouble)));
  }

  /**
   * A step waits for a lock, the server, a pool or a {@link dev.handofffence.WorkListener}: worth a
   * word long before it is stale.
   */
  private Optional<Standstill> longWait() {
    return loops()
        .filter(each -> each.nanosInStep() > Math.min(LONG_WAIT_NANOS, staleNanos()))
        .max(Comparator.comparingLong(Loop::nanosInStep))
        .map(
            slow -> {
              String observed =
                  "the thread " + slow.name() + " waits for the database or a listener";
              return slow.nanosInStep() > staleNanos()
                  ? stale(observed)
                  : standstill(new HealthIssue(Problem.STORE_BUSY, observed));
            });
  }

  private long staleNanos() {
    return options.stallThreshold().toNanos();
  }

  private static Standstill stale(String observed) {
    return new Standstill(State.STALLED, new HealthIssue(Problem.WORKER_STALLED, observed));
  }

  private static Standstill standstill(HealthIssue trouble) {
    boolean passes =
        trouble.problem() == Problem.STORE_UNAVAILABLE || trouble.problem() == Problem.STORE_BUSY;
    return new Standstill(passes ? State.UNAVAILABLE : State.INCOMPATIBLE, trouble);
  }

  private Stream<Loop> loops() {
    return Stream.concat(Stream.of(presence.loop(), loop), engine.loops().stream());
  }

  private Stream<HealthIssue> troubles() {
    return loops().map(Loop::issue).filter(Objects::nonNull);
  }

  /** Returns what is wrong while Work is taken all the same. */
  private Optional<HealthIssue> lesserTrouble() {
    return stuckCalls()
        .or(() -> parts.questions().trouble())
        .or(() -> Optional.ofNullable(reconciling.loop().issue()))
        .or(() -> notices.trouble());
  }

  private Optional<HealthIssue> stuckCalls() {
    List<Attempt> stuck = parts.attempts().stuck();
    return stuck.isEmpty()
        ? Optional.empty()
        : Optional.of(new HealthIssue(Problem.EXECUTORS_STUCK, parts.attempts().describe(stuck)));
  }

  private boolean hasStopped() {
    return ended.getCount() == 0;
  }

  private synchronized boolean isDraining() {
    return drains || presence.drainRequested();
  }

  @Override
  public boolean drain(Duration patience) {
    beginToDrain();
    return awaitEnd(patience);
  }

  /** Fires the tokens of what runs, and waits for its end; returns whether it came in time. */
  private void stopNow(Duration patience) {
    synchronized (this) {
      long at = System.nanoTime() + patience.toNanos();
      givesUpAt = at - givesUpAt < 0 ? at : givesUpAt;
    }
    beginToDrain();
    engine.cancelAll();
    parts.signals().execute(stop::cancel);
    awaitEnd(patience.plus(GRACE).plus(GRACE));
  }

  @Override
  public void close() {
    if (!drain(options.drainTimeout())) {
      stopNow(options.stopTimeout());
    }
  }

  private boolean awaitEnd(Duration most) {
    return Threads.await(ended, most) && !gaveUp;
  }

  private synchronized void beginToDrain() {
    if (!drains) {
      Threads.start("stop", this::end);
      drains = true; // not before: where no thread can be started, the next call tries again
      takeNoMore();
    }
  }

  private void takeNoMore() {
    engine.tally().drain();
    loop.stop();
    reconciling.loop().stop();
    notices.loop().stop();
  }

  /**
   * Takes nothing more, waits for the attempts and ends the threads. None of this waits for the
   * database or a pool, so the end is bounded by what the caller has asked for.
   */
  private void end() {
    takeNoMore();
    boolean isDone = false;
    while (!isDone && givesUpAt - System.nanoTime() > 0) {
      parts.attempts().handBackWaiting(engine);
      isDone = engine.tally().open().awaitNone(LOOK_NANOS) && reconciling.open().count() == 0;
    }
    if (!isDone) {
      gaveUp = true;
      LOG.warn(
          "{} attempts and {} reconcilers did not end in time; recovery decides about their Work",
          engine.attempts(attempt -> true).size(),
          reconciling.open().count());
    }
    presence.loop().stop();
    engine.stop(GRACE);
    loop.join(GRACE);
    presence.loop().join(GRACE);
    notices.loop().join(GRACE);
    ended.countDown();
  }
}
