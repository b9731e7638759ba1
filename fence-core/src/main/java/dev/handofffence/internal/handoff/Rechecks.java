package dev.handofffence.internal.handoff;

import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.thread.Threads;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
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
    Question question = new Question(claim, handoffId, keepsWaiting);
    while (keepsWaiting.getAsBoolean()) {
      if (!question.isAsked) {
        question.isAsked = true;
        threads.execute(question::ask);
      }
      if (Threads.await(question.answered, INTERVAL)) {
        return question.answer;
      }
    }
    return Optional.of(Problem.STORE_UNAVAILABLE);
  }

  private final class Question {

    final CountDownLatch answered = new CountDownLatch(1);
    volatile Optional<Problem> answer = Optional.of(Problem.STORE_UNAVAILABLE);
    volatile boolean isAsked;

    private final Claim claim;
    private final long handoffId;
    private final BooleanSupplier isAwaited;

    Question(Claim claim, long handoffId, BooleanSupplier isAwaited) {
      this.claim = claim;
      this.handoffId = handoffId;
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
                connection ->
                    new NetworkTimeout()
                        .execute(connection, c -> RecheckSql.refusal(c, store, claim, handoffId)));
        answered.countDown();
      } catch (RuntimeException e) {
        LOG.debug(
            "Job {}: failed to check a delayed send: {}", claim.workId(), Failures.describe(e));
        isAsked = false; // makes the waiting sender repeat the query
      }
    }
  }
}
