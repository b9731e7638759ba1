package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.dispatch.Partition;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.thread.WakeSignal;
import dev.handofffence.internal.worker.CompletionEvent.Backlog;
import dev.handofffence.internal.worker.CompletionEvent.Quota;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Claims completion events in batches, runs their callbacks in parallel and aborts those that time
 * out.
 */
final class CompletionLoop {

  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** At most about 1/20 of the time is spent polling. */
  private static final int POLL_COST_FACTOR = 20;

  /** The maximum number of threads per backlog that may be stuck in aborted callbacks. */
  private static final int MAX_STUCK = 50;

  private final WorkerContext context;
  private final WorkerConfig config;
  private final StoreConnection runtime;
  private final StoreConnection dispatcher;
  private final BooleanSupplier mayDeliver;
  private final CompletionScheduler scheduler;
  private final Executor threads;
  private final Loop loop =
      new Loop("completions", "Running completion callbacks", this::iterate, () -> {});
  private final WakeSignal progress = new WakeSignal();

  /** The calls that have not returned, including aborted ones. */
  private final Set<CompletionCall> calls = ConcurrentHashMap.newKeySet();

  private long nextPollAt = System.nanoTime();

  /** Creates a loop that claims events on a connection that the caller closes. */
  CompletionLoop(
      WorkerContext context,
      StoreConnection runtime,
      StoreConnection dispatcher,
      BooleanSupplier mayDeliver,
      Executor threads) {
    this.threads = threads;
    this.context = context;
    this.config = context.config();
    this.runtime = runtime;
    this.dispatcher = dispatcher;
    this.mayDeliver = mayDeliver;
    this.scheduler =
        new CompletionScheduler(
            PoolSize.forCallbacks(config), config.contracts().completionHandlers() > 1);
  }

  /** Starts the thread if any executor has a completion handler. */
  void start() {
    if (config.contracts().completionHandlers() > 0) {
      loop.start();
    }
  }

  Loop loop() {
    return loop;
  }

  /** Marks the backlog as due after this worker finishes a job, which avoids waiting for a poll. */
  void expectEvent(Partition partition) {
    String contract = Objects.requireNonNull(context.rows().find(partition.contractKey())).name();
    if (scheduler.markDue(new Backlog(contract, partition.contractKey(), partition.scopeKey()))) {
      loop.wake();
    }
  }

  Optional<HealthIssue> issue() {
    long stuck = calls.stream().filter(CompletionCall::hasEnded).count();
    return stuck > 0
        ? Optional.of(
            new HealthIssue(Problem.EXECUTORS_STUCK, stuck + " completion callbacks are stuck"))
        : Optional.ofNullable(loop.issue());
  }

  private long iterate() throws SQLException {
    abortOlderThan(config.stallThreshold());
    startWaiting();
    if (!mayDeliver.getAsBoolean()) {
      return RECHECK_NANOS;
    }
    if (nextPollAt - System.nanoTime() <= 0) {
      poll();
    }
    return claim() ? 0 : RECHECK_NANOS;
  }

  /** Runs the callbacks that are due, and waits until they return or time out. */
  void deliverAll() throws SQLException {
    try {
      poll();
      while (!scheduler.isEmpty() && mayDeliver.getAsBoolean()) {
        if (!claim()) {
          runtime.close(); // a callback may need the pool's last connection
          advance();
        }
      }
    } finally {
      runtime.close();
      while (!advance()) {
        // Each callback returns or times out.
      }
    }
  }

  private boolean advance() {
    abortOlderThan(config.stallThreshold());
    startWaiting();
    return awaitIdle();
  }

  /** Waits briefly for the claimed events. Returns whether none is left. */
  boolean awaitIdle() {
    if (scheduler.hasClaims()) {
      progress.await(RECHECK_NANOS);
    }
    return !scheduler.hasClaims();
  }

  /** Leaves all claimed events to other workers. */
  void abortAll() {
    scheduler.dropWaiting();
    abortOlderThan(Duration.ZERO);
  }

  private void poll() throws SQLException {
    dispatcher.borrow(this::find).forEach(scheduler::markDue);
  }

  private List<Backlog> find(Connection connection) throws SQLException {
    long startedAt = System.nanoTime();
    List<Backlog> found =
        CompletionSql.find(connection, config.contracts().withCompletionHandler());
    long delay = Math.min(POLL_COST_FACTOR * (System.nanoTime() - startedAt), 10 * POLL_NANOS);
    nextPollAt = startedAt + Math.max(POLL_NANOS, delay);
    return found;
  }

  /** Returns false if no backlog is eligible for a claim. */
  private boolean claim() throws SQLException {
    List<Quota> quotas = scheduler.nextClaim();
    quotas.removeIf(
        quota ->
            calls.stream()
                    .filter(call -> call.hasEnded() && call.backlog().equals(quota.backlog()))
                    .count()
                >= MAX_STUCK);
    if (quotas.isEmpty()) {
      return false;
    }
    scheduler.claimed(
        quotas, runtime.inOneRoundTrip(c -> CompletionSql.claim(c, config.store(), quotas)));
    startWaiting();
    return true;
  }

  private void startWaiting() {
    for (CompletionEvent next = scheduler.start(); next != null; next = scheduler.start()) {
      CompletionEvent first = next;
      try {
        threads.execute(() -> runInSlot(first));
      } catch (Throwable e) { // thread creation failed
        scheduler.finished(first.backlog(), 0);
        scheduler.claimed(List.of(), List.of(first));
        throw e;
      }
    }
  }

  /** Runs a callback, then any waiting ones on the same thread. */
  private void runInSlot(CompletionEvent first) {
    for (CompletionEvent next = first; next != null; next = scheduler.start()) {
      CompletionCall call = new CompletionCall(context, next);
      try {
        calls.add(call);
        call.run();
      } finally {
        calls.remove(call);
        Thread.interrupted(); // an interrupt must not reach the next callback
        if (call.end()) {
          scheduler.finished(call.backlog(), call.elapsedNanos());
        }
      }
    }
    loop.wake();
    progress.signal();
  }

  private void abortOlderThan(Duration age) {
    for (CompletionCall call : calls) {
      if (call.elapsedNanos() >= age.toNanos() && !call.hasEnded()) {
        context.signals().execute(() -> abort(call));
      }
    }
  }

  private void abort(CompletionCall call) {
    if (call.end()) {
      try {
        call.abort();
      } finally {
        scheduler.finished(call.backlog(), call.elapsedNanos());
      }
    }
  }
}
