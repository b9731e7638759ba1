package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.dispatch.AttemptOutcome;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.dispatch.ProviderResponse;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.operator.OutcomeRecorder;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.store.ErrorSql;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.thread.Threads;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records attempt outcomes in batches on a dedicated thread.
 *
 * <p>Outcomes are buffered for 5 ms, or up to 20 ms under sustained load. An urgent outcome flushes
 * the buffer. An outcome that the database skips or rejects is retried individually.
 */
final class OutcomeWriter {

  private static final Logger LOG = LoggerFactory.getLogger(OutcomeWriter.class);

  private static final long BATCH_WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * A brief delay before each flush, because attempts that start together often finish together.
   */
  private static final Duration FLUSH_DELAY = Duration.ofNanos(100_000);

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int MAX_BATCH_SIZE = 200;

  /** A transaction that an executor left open must not block other outcomes. */
  private static final Duration LOCK_TIMEOUT = Duration.ofMillis(50);

  private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MAX_DOUBLINGS = 6;

  /** This many consecutive rejections of different outcomes count as an outage. */
  private static final int OUTAGE_THRESHOLD = 3;

  private final Leases leases;
  private final StoreConnection connection;
  private final boolean retainsDuringOutage;
  private final Loop loop = new Loop("outcomes", "Recording outcomes", this::iterate, this::close);
  private final Queue<Attempt> incoming = new ConcurrentLinkedQueue<>();

  private volatile boolean closed;
  private volatile long flushedAt = System.nanoTime() - MIN_INTERVAL_NANOS;

  /** This and the following fields are confined to the loop's thread. */
  private final List<Attempt> buffer = new ArrayList<>();

  private final List<Retry> retries = new ArrayList<>();
  private long sendAt;
  private int consecutiveRejections;

  /** An outcome that is retried individually. */
  private record Retry(Attempt attempt, int count, long dueAt, boolean wasRejected) {

    static Retry now(Attempt attempt) {
      return new Retry(attempt, 0, System.nanoTime(), false);
    }
  }

  /**
   * Creates a writer without starting it.
   *
   * @param retainsDuringOutage whether to keep retrying after the lease expires; false for {@code
   *     runOnce}, which has to return
   */
  OutcomeWriter(Leases leases, StoreConnection connection, boolean retainsDuringOutage) {
    this.leases = leases;
    this.connection = connection;
    this.retainsDuringOutage = retainsDuringOutage;
  }

  Loop loop() {
    return loop;
  }

  boolean isClosed() {
    return closed;
  }

  /** Queues an outcome. Blocks and retries if the JVM is out of memory. */
  void add(Attempt attempt) {
    while (!tryOffer(attempt)) {
      Threads.pause(Duration.ofMillis(10));
    }
    loop.wakeBy(dueAt(attempt, System.nanoTime()));
    if (closed) {
      dropQueued();
    }
  }

  private boolean tryOffer(Attempt attempt) {
    try {
      return incoming.offer(attempt);
    } catch (OutOfMemoryError e) {
      return false;
    }
  }

  private long dueAt(Attempt attempt, long now) {
    return attempt.isUrgent()
        ? now
        : now + Math.max(BATCH_WINDOW_NANOS, flushedAt + MIN_INTERVAL_NANOS - now);
  }

  private long iterate() throws SQLException {
    try {
      connection.open();
      fillBuffer(System.nanoTime());
      boolean isDue = !buffer.isEmpty() && sendAt - System.nanoTime() <= 0;
      if (isDue || buffer.size() >= MAX_BATCH_SIZE) {
        Threads.pause(FLUSH_DELAY);
        fillBuffer(System.nanoTime());
        flushedAt = System.nanoTime();
        sendBatch(buffer.subList(0, Math.min(MAX_BATCH_SIZE, buffer.size())));
      }
      sendRetries();
      connection.open(); // a rejected outcome may have closed the connection
    } catch (SQLException | RuntimeException | Error e) {
      if (!retainsDuringOutage) {
        drop(HealthIssue.of(e), attempt -> !attempt.hasLease(System.nanoTime()));
      }
      throw e;
    }
    return nanosUntilNextSend();
  }

  private void fillBuffer(long now) {
    for (Attempt next = incoming.poll(); next != null; next = incoming.poll()) {
      long due = dueAt(next, now);
      sendAt = buffer.isEmpty() || due - sendAt < 0 ? due : sendAt;
      buffer.add(next);
    }
  }

  private long nanosUntilNextSend() {
    long now = System.nanoTime();
    long next = buffer.isEmpty() ? IDLE_NANOS : sendAt - now;
    for (Retry each : retries) {
      next = Math.min(next, each.dueAt - now);
    }
    return next;
  }

  private void sendBatch(List<Attempt> batch) throws SQLException {
    try {
      List<AttemptOutcome> outcomes = batch.stream().map(Attempt::outcome).toList();
      List<ProviderResponse> responses =
          batch.stream().map(Attempt::response).filter(Objects::nonNull).toList();
      List<ErrorSql.Entry> errors = batch.stream().flatMap(Attempt::errorsToStore).toList();
      List<@Nullable NextState> states =
          connection.inOneRoundTrip(c -> leases.finish(c, outcomes, responses, errors));
      for (int i = 0; i < batch.size(); i++) {
        NextState next = states.get(i);
        if (next == null) {
          retries.add(Retry.now(batch.get(i)));
        } else {
          onRecorded(batch.get(i), next);
        }
      }
    } catch (SQLException | RuntimeException | Error e) {
      if (!FailureKind.of(e).mayConcernOneRow()) {
        throw e;
      }
      batch.forEach(attempt -> retries.add(Retry.now(attempt)));
    }
    batch.clear();
  }

  private void sendRetries() throws SQLException {
    for (Retry each : List.copyOf(retries)) {
      if (each.dueAt - System.nanoTime() <= 0) {
        send(each);
      }
    }
  }

  private void send(Retry retry) throws SQLException {
    Attempt attempt = retry.attempt;
    try {
      onRecorded(attempt, connection.inOneRoundTrip(c -> recordOne(c, attempt)));
      retries.remove(retry);
    } catch (UnusableStoreException e) {
      boolean keepsEvidence = e.problem() == Problem.EPOCH_MISMATCH;
      drop(HealthIssue.of(e), each -> !keepsEvidence || !each.outcome().exit().wasAccepted());
      throw e;
    } catch (SQLException | RuntimeException | Error e) {
      FailureKind kind = FailureKind.of(e);
      if (kind == FailureKind.BUSY) {
        scheduleRetry(retry, retry.wasRejected);
      } else if (kind.mayConcernOneRow()) {
        onRejected(retry, e);
        if (consecutiveRejections >= OUTAGE_THRESHOLD && !retries.isEmpty()) {
          throw e; // marks the loop as failing, which stops claiming
        }
      } else {
        throw e;
      }
    }
  }

  private NextState recordOne(Connection runtime, Attempt attempt) throws SQLException {
    NextState next =
        OutcomeRecorder.finish(
            leases, runtime, attempt.outcome(), attempt.work().providerKey(), LOCK_TIMEOUT);
    if (next
        == NextState
            .LATE) { // A late outcome is recorded even after an epoch rotation, so check the epoch
      // here.
      StoreCheck.problem(StoreSql.store(RoundTrip.query(runtime, StoreSql.READ)), leases.store())
          .ifPresent(attempt.engine().stats()::stopped);
    }
    return next;
  }

  private void scheduleRetry(Retry retry, boolean wasRejected) {
    long delay = INITIAL_BACKOFF_NANOS << Math.min(retry.count, MAX_DOUBLINGS);
    retries.remove(retry);
    retries.add(new Retry(retry.attempt, retry.count + 1, System.nanoTime() + delay, wasRejected));
  }

  private void onRejected(Retry retry, Throwable failure) {
    if (!retry.wasRejected) {
      consecutiveRejections++;
      LOG.warn(
          "Failed to record the outcome of job {}: {}",
          retry.attempt.workId(),
          Failures.describe(failure));
    }
    if (retry.attempt.hasLease(System.nanoTime())) {
      scheduleRetry(retry, true);
    } else {
      retries.remove(retry);
      retry.attempt.engine().closed(retry.attempt, null);
    }
  }

  private void onRecorded(Attempt attempt, NextState next) {
    consecutiveRejections = 0;
    attempt.engine().closed(attempt, next);
  }

  /** Drops outcomes and leaves their jobs to lease recovery. */
  private void drop(HealthIssue reason, Predicate<Attempt> condition) {
    fillBuffer(System.nanoTime());
    List<Attempt> dropped =
        Stream.concat(buffer.stream(), retries.stream().map(Retry::attempt))
            .filter(condition)
            .toList();
    buffer.removeAll(dropped);
    retries.removeIf(each -> dropped.contains(each.attempt));
    for (Attempt attempt : dropped) {
      LOG.warn("Dropped the outcome of job {}: {}", attempt.workId(), reason.text());
      attempt.engine().stats().stopped(reason.problem());
      attempt.engine().closed(attempt, null);
    }
  }

  /** Outcomes that arrive after shutdown are dropped. */
  private void close() {
    closed = true;
    connection.close();
    dropQueued();
  }

  private void dropQueued() {
    for (Attempt next = incoming.poll(); next != null; next = incoming.poll()) {
      next.engine().closed(next, null);
    }
  }
}
