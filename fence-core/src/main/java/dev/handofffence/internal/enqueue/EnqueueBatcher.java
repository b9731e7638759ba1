package dev.handofffence.internal.enqueue;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.handofffence.FenceException;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Combines concurrent calls that each enqueue one job into one transaction (group commit).
 * Thread-safe; starts no threads.
 *
 * <p>The first caller to join a batch is its leader. The leader waits until the previous batch has
 * finished. The leader then waits briefly for that batch's callers to join the new batch, because
 * they often enqueue again immediately. Finally, it sends all requests collected so far. If the
 * batch fails, each caller handles its own request in {@link #retrySingle}.
 */
public final class EnqueueBatcher {

  private static final Logger LOG = LoggerFactory.getLogger(EnqueueBatcher.class);

  /** The maximum wait for the previous batch; far longer than a typical round trip. */
  public static final Duration MAX_WAIT = Duration.ofMillis(100);

  private static final int MAX_REQUESTS = 100;

  /**
   * The data source classes that connect every thread to the same database. Subclasses are
   * excluded, because they could route threads to different databases.
   */
  private static final Set<String> NON_ROUTING_DATA_SOURCES =
      Set.of(
          "com.zaxxer.hikari.HikariDataSource",
          "org.apache.commons.dbcp2.BasicDataSource",
          "org.apache.tomcat.jdbc.pool.DataSource",
          "org.postgresql.ds.PGSimpleDataSource");

  /** Limits the leader's wait for more callers to a quarter of the previous batch's duration. */
  private static final int JOIN_WAIT_DIVISOR = 4;

  /**
   * How long a caller waits for the leader's result, as a multiple of {@link #maxWaitNanos}. After
   * this timeout, the caller sends its request itself.
   */
  private static final int RESULT_TIMEOUT_FACTOR = 100;

  private final Function<List<NewWork>, Map<UUID, OperationResult<Enqueued>>> sendBatch;
  private final Function<NewWork, OperationResult<Enqueued>> sendSingle;
  private final long maxWaitNanos;

  private @Nullable Batch openBatch;
  private Future<?> latestResults = CompletableFuture.completedFuture(null);

  /** The number of callers that were in the previous batch or waiting for it. */
  private int expectedCallers;

  /** The {@link System#nanoTime} at which the next leader stops waiting for more callers. */
  private long joinDeadline = System.nanoTime();

  /**
   * Creates a batcher.
   *
   * @param sendBatch sends a batch with a short lock timeout
   * @param sendSingle sends one request with the session's lock timeout
   * @param maxWait the maximum wait for the previous batch, whose connection may be unresponsive
   */
  EnqueueBatcher(
      Function<List<NewWork>, Map<UUID, OperationResult<Enqueued>>> sendBatch,
      Function<NewWork, OperationResult<Enqueued>> sendSingle,
      Duration maxWait) {
    this.sendBatch = sendBatch;
    this.sendSingle = sendSingle;
    this.maxWaitNanos = maxWait.toNanos();
  }

  /**
   * Returns whether requests on this data source can be batched. A batch uses the connection of its
   * leader's thread, so a routing data source could send a job to another tenant's database. JDBC
   * offers no way to detect routing, so only known classes are supported.
   */
  public static boolean supports(DataSource source) {
    return NON_ROUTING_DATA_SOURCES.contains(source.getClass().getName());
  }

  OperationResult<Enqueued> enqueue(NewWork work) {
    Batch batch = join(work);
    if (batch.leaderJobId.equals(work.id())) {
      lead(batch);
    }
    try {
      return Objects.requireNonNull(awaitResults(batch).get(work.id()));
    } catch (ExecutionException e) {
      return retrySingle(batch, work, Objects.requireNonNull(e.getCause()));
    } catch (TimeoutException e) {
      return retrySingle(
          batch,
          work,
          new FenceException(Problem.STORE_UNAVAILABLE, "timed out waiting for the database", e));
    }
  }

  /** Waits uninterruptibly, with a timeout in case the leader's connection has failed silently. */
  private Map<UUID, OperationResult<Enqueued>> awaitResults(Batch batch)
      throws ExecutionException, TimeoutException {
    long deadline = System.nanoTime() + RESULT_TIMEOUT_FACTOR * maxWaitNanos;
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return batch.results.get(deadline - System.nanoTime(), NANOSECONDS);
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private synchronized Batch join(NewWork work) {
    Batch batch = openBatch;
    if (batch == null || batch.jobs.size() == MAX_REQUESTS) {
      batch = new Batch(work, latestResults);
      openBatch = batch;
      latestResults = batch.results;
    } else {
      batch.jobs.add(work);
    }
    if (batch.jobs.size() == expectedCallers) {
      batch.allCallersJoined.complete(true);
    }
    return batch;
  }

  private synchronized void close(Batch batch) {
    if (openBatch == batch) {
      openBatch = null;
    }
  }

  /** Waits until the future completes, the timeout expires or the thread is interrupted. */
  private static void await(Future<?> event, long nanos) {
    try {
      event.get(nanos, NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("Sending the batch without waiting further", e);
    }
  }

  private void awaitCallers(Batch batch) {
    long remaining;
    synchronized (this) {
      remaining = batch.jobs.size() >= expectedCallers ? 0 : joinDeadline - System.nanoTime();
    }
    if (remaining > 0) {
      await(batch.allCallersJoined, remaining);
    }
  }

  /** Sends the batch. Always completes its future, because other callers are waiting for it. */
  private void lead(Batch batch) {
    try {
      await(batch.previous, maxWaitNanos);
      awaitCallers(batch);
      close(batch);
      long startedAt = System.nanoTime();
      Map<UUID, OperationResult<Enqueued>> results = sendBatch.apply(batch.jobs);
      planNextWait(batch, startedAt);
      batch.results.complete(results);
    } catch (RuntimeException | Error e) {
      close(batch);
      batch.results.completeExceptionally(e);
    }
  }

  private synchronized void planNextWait(Batch completed, long startedAt) {
    long now = System.nanoTime();
    expectedCallers = completed.jobs.size() + (openBatch == null ? 0 : openBatch.jobs.size());
    joinDeadline = now + (now - startedAt) / JOIN_WAIT_DIVISOR;
  }

  /**
   * Sends one request of a failed batch separately.
   *
   * <p>If {@code failure} is a {@link FenceException}, the connection failed or timed out, so the
   * batch may have committed. The job may therefore exist even if the retry returns an error, such
   * as a disabled scope. Returning that error would imply that nothing was enqueued, so this method
   * throws {@code failure} instead. If the request was alone in its batch, a connection failure is
   * thrown without a retry.
   */
  private OperationResult<Enqueued> retrySingle(Batch batch, NewWork work, Throwable failure) {
    if (!(failure instanceof FenceException unavailable)) {
      return sendSingle.apply(work);
    }
    if (batch.jobs.size() > 1) {
      OperationResult<Enqueued> result = sendSingle.apply(work);
      if (result.isSuccess()) {
        return result;
      }
    }
    throw unavailable;
  }

  private static final class Batch {

    private final UUID leaderJobId;
    private final Future<?> previous;
    private final List<NewWork> jobs = new ArrayList<>();
    private final CompletableFuture<Boolean> allCallersJoined = new CompletableFuture<>();
    private final CompletableFuture<Map<UUID, OperationResult<Enqueued>>> results =
        new CompletableFuture<>();

    Batch(NewWork first, Future<?> previous) {
      this.leaderJobId = first.id();
      this.previous = previous;
      jobs.add(first);
    }
  }
}
