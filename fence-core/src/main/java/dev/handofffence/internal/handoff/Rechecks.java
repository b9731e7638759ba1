package dev.handofffence.internal.handoff;

import static java.util.stream.Collectors.toMap;

import dev.handofffence.Problem;
import dev.handofffence.internal.handoff.RecheckSql.Prepared;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.FileId;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.thread.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the store whether a handoff still authorizes its send, when that send has been delayed since
 * the commit, as by a GC pause (protocol section 8). Thread-safe.
 *
 * <p>The queries borrow from the pool, so that they cannot delay lease renewal on the connections
 * that the worker holds. They run on their own threads, because JDBC cannot limit the wait for a
 * pooled connection.
 */
public final class Rechecks {

  private static final Logger LOG = LoggerFactory.getLogger(Rechecks.class);

  /**
   * How often a sender checks whether to keep waiting for the answer, and repeats a query that has
   * failed.
   */
  private static final Duration INTERVAL = Duration.ofMillis(100);

  private final DataSource runtime;
  private final StoreIdentity store;
  private final Executor threads;

  public Rechecks(DataSource runtime, StoreIdentity store, int maxConnections) {
    this.runtime = runtime;
    this.store = store;
    this.threads = Threads.pool("recheck", maxConnections);
  }

  /**
   * Implements {@link Recheck}. Returns why the handoff no longer authorizes a send, or empty if it
   * still does. If {@code keepsWaiting} turns false before the store has answered, returns {@link
   * Problem#STORE_UNAVAILABLE}.
   */
  public Optional<Problem> refusal(Claim claim, long handoffId, BooleanSupplier keepsWaiting) {
    List<Prepared> job = List.of(new Prepared(claim, handoffId));
    return Optional.ofNullable(
        ask(job, c -> RecheckSql.refusals(c, store, job), keepsWaiting).get(claim));
  }

  /**
   * Like {@link #refusal}, for the members of a batch. The result has only those that may not send.
   * If they are paused, their problem is {@link Problem#BATCH_STOPPED}.
   *
   * @param file the file to record if no member is refused, or null if that is done
   */
  public Map<Claim, Problem> refusals(
      List<Invocation> members,
      String contract,
      long key,
      @Nullable FileId file,
      BooleanSupplier keepsWaiting) {
    List<Prepared> jobs =
        members.stream()
            .map(m -> new Prepared(m.claim(), Objects.requireNonNull(m.window()).handoffId()))
            .toList();
    return ask(
        jobs, c -> RecheckSql.refusalsOfBatch(c, store, jobs, contract, key, file), keepsWaiting);
  }

  private Map<Claim, Problem> ask(
      List<Prepared> jobs, SqlFunction<Map<Claim, Problem>> query, BooleanSupplier keepsWaiting) {
    Question question = new Question(jobs, query, keepsWaiting);
    while (!jobs.isEmpty() && keepsWaiting.getAsBoolean()) {
      if (!question.isAsked) {
        question.isAsked = true;
        threads.execute(question::ask);
      }
      if (Threads.await(question.answered, INTERVAL)) {
        return question.answer;
      }
    }
    return jobs.stream().collect(toMap(Prepared::claim, job -> Problem.STORE_UNAVAILABLE));
  }

  private final class Question {

    final CountDownLatch answered = new CountDownLatch(1);
    volatile Map<Claim, Problem> answer = Map.of();
    volatile boolean isAsked;

    private final List<Prepared> jobs;
    private final SqlFunction<Map<Claim, Problem>> query;
    private final BooleanSupplier isAwaited;

    Question(
        List<Prepared> jobs, SqlFunction<Map<Claim, Problem>> query, BooleanSupplier isAwaited) {
      this.jobs = jobs;
      this.query = query;
      this.isAwaited = isAwaited;
    }

    void ask() {
      if (!isAwaited.getAsBoolean()) {
        return;
      }
      try {
        answer =
            AutocommitConnection.withAnyIsolation(
                runtime,
                "Checking a delayed send",
                connection -> new NetworkTimeout().execute(connection, query));
        answered.countDown();
      } catch (RuntimeException e) {
        UUID job = jobs.get(0).claim().workId();
        LOG.debug("Job {}: failed to check a delayed send: {}", job, Failures.describe(e));
        isAsked = false; // makes the waiting sender repeat the query
      }
    }
  }
}
