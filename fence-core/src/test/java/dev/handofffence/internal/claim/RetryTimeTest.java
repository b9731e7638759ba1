package dev.handofffence.internal.claim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.lifecycle.Exit;
import dev.handofffence.internal.store.Claim;
import java.math.BigInteger;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a job becomes due again after an unsuccessful attempt (protocol section 5). */
class RetryTimeTest {

  private static final RetryPolicy EXPONENTIAL_BACKOFF =
      RetryPolicy.maxAttempts(1_000_000).backoff(Duration.ofMillis(7), Duration.ofDays(300));
  private static final RetryPolicy ONE_MINUTE_BACKOFF =
      RetryPolicy.maxAttempts(5).backoff(Duration.ofMinutes(1), Duration.ofMinutes(1));

  private static Store store;
  private SteppedWorker worker;

  @BeforeAll
  static void open() {
    store = new Store();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @BeforeEach
  void start() throws SQLException {
    worker = new SteppedWorker(store);
  }

  @AfterEach
  void stop() throws SQLException {
    worker.close();
  }

  /**
   * The attempt numbers include those at which doubling the delay would overflow 32 or 64 bits. The
   * longest delays must be exact even if they span a daylight saving transition.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 10, 31, 32, 33, 40, 63, 64, 65, 1000, 999_999})
  void exponentialBackoff_followsPolicy(int attempt) throws SQLException {
    UUID work = insertJob(EXPONENTIAL_BACKOFF);
    store.change("dispatch", work, "attempt = " + (attempt - 1));

    assertThat(failOnce(work)).isEqualTo(NextState.READY);

    assertThat(dueAfterOutcome(work)).isEqualTo(delayAfter(attempt));
  }

  /** Computes min(300 days, 7 ms × 2^(attempt-1)) independently of the library. */
  private static Duration delayAfter(int attempt) {
    BigInteger millis = BigInteger.valueOf(7).shiftLeft(attempt - 1);
    return Duration.ofMillis(
        millis.min(BigInteger.valueOf(Duration.ofDays(300).toMillis())).longValueExact());
  }

  /** An attempt whose lease was lost may never have started. */
  @Test
  void lostLease_doesNotConsumeAnAttempt() throws SQLException {
    UUID work = insertJob(ONE_MINUTE_BACKOFF);
    Claim lost = worker.claim(work);
    store.expireLease(work);

    assertThat(worker.recoverLeases(List.of(lost))).containsExactly(NextState.READY);

    assertThat(dueAfterOutcome(work)).isEqualTo(Duration.ofMinutes(1));
    store.makeDue(work);
    assertThat(worker.claim(work).attempt()).isEqualTo(1);
  }

  /**
   * The backoff is one minute. If the job's deadline or the end of its retry budget is less than a
   * minute away, a retry could not start in time, so the job fails immediately.
   */
  @ParameterizedTest
  @CsvSource({
    "deadline_at, 59 seconds, FAILED",
    "deadline_at, 1 hour, READY",
    "retry_until, 59 seconds, FAILED",
    "retry_until, 1 hour, READY",
  })
  void retryPastDeadlineOrRetryBudget_isNotScheduled(
      String column, String remaining, NextState next) throws SQLException {
    UUID work = insertJob(ONE_MINUTE_BACKOFF);
    Claim claim = worker.claim(work);
    store.change(
        "dispatch",
        work,
        column + " = clock_timestamp() + interval '" + remaining + "', due_at = leased_at");

    assertThat(worker.finish(claim, Exit.RETRY_BEFORE_EFFECT)).isEqualTo(next);
  }

  @Test
  void job_isNotClaimedBeforeItIsDue() throws SQLException {
    UUID work = insertJob(ONE_MINUTE_BACKOFF);
    store.change("dispatch", work, "due_at = clock_timestamp() + interval '1 hour'");

    assertThat(worker.claimPartitionOf(work)).isEmpty();
  }

  /** The job is retried because another worker may be able to decode its payload. */
  @ParameterizedTest
  @CsvSource({"0, 1", "1, 2", "2, 4", "5, 32", "9, 512", "10, 600", "32767, 600"})
  void undecodableJob_isRetriedWithBackoff(int earlierFailures, int seconds) throws SQLException {
    UUID work = insertJob(ONE_MINUTE_BACKOFF);
    store.change("dispatch", work, "decode_failure_count = " + earlierFailures);

    assertThat(worker.finish(worker.claim(work), Exit.UNAVAILABLE)).isEqualTo(NextState.READY);

    assertThat(dueAfterOutcome(work)).isEqualTo(Duration.ofSeconds(seconds));
    assertThat(store.dispatch(work, "attempt")).isEqualTo("0");
  }

  @Test
  void decodeFailureCount_doesNotOverflow() throws SQLException {
    UUID work = insertJob(ONE_MINUTE_BACKOFF);
    store.change("dispatch", work, "decode_failure_count = 32767");

    worker.finish(worker.claim(work), Exit.UNAVAILABLE);

    assertThat(store.dispatch(work, "decode_failure_count")).isEqualTo("32767");
  }

  @ParameterizedTest
  @EnumSource(names = {"RETRY_BEFORE_EFFECT", "AMBIGUOUS", "REQUEUED", "POSTPONED"})
  void otherOutcome_resetsDecodeFailureCount(Exit exit) throws SQLException {
    UUID work = insertJob(ONE_MINUTE_BACKOFF);
    store.change("dispatch", work, "decode_failure_count = 9");

    worker.finish(worker.claim(work), exit);

    assertThat(store.dispatch(work, "decode_failure_count")).isEqualTo("0");
  }

  @Test
  void postponedJob_isAlwaysDueAfterFiveSeconds() throws SQLException {
    UUID work = insertJob(ONE_MINUTE_BACKOFF);

    for (int i = 0; i < 12; i++) {
      assertThat(worker.finish(worker.claim(work), Exit.POSTPONED)).isEqualTo(NextState.READY);
      assertThat(dueAfterOutcome(work)).isEqualTo(Duration.ofSeconds(5));
      store.makeDue(work);
    }

    assertThat(store.dispatch(work, "attempt")).isEqualTo("0");
  }

  @Test
  void requeuedJob_keepsQueuePositionAndAttempt() throws SQLException {
    UUID work = insertJob(ONE_MINUTE_BACKOFF);
    String due = store.dispatch(work, "due_at");

    Claim claim = worker.claim(work);
    assertThat(worker.finish(claim, Exit.REQUEUED)).isEqualTo(NextState.READY);

    assertThat(store.dispatch(work, "due_at")).isEqualTo(due);
    Claim next = worker.claim(work);
    assertThat(next.attempt()).isEqualTo(claim.attempt());
    assertThat(next.leaseGeneration()).isEqualTo(claim.leaseGeneration() + 1);
  }

  private @Nullable NextState failOnce(UUID work) throws SQLException {
    return worker.finish(worker.claim(work), Exit.RETRY_BEFORE_EFFECT);
  }

  private static UUID insertJob(RetryPolicy retry) {
    return store.write(testContract(retry));
  }

  private static WorkContract<String, String> testContract(RetryPolicy retry) {
    return Store.testContract(ProviderSafety.IDEMPOTENT, retry);
  }

  private static Duration dueAfterOutcome(UUID work) {
    return difference("d.due_at", "max(p.ended_at)", work);
  }

  private static Duration difference(String later, String earlier, UUID work) {
    String micros =
        store.database.queryValue(
            """
            SELECT (extract(epoch FROM %1$s) * 1000000)::bigint - (extract(epoch FROM %2$s) * 1000000)::bigint
            FROM durable.dispatch d
            JOIN durable.work w USING (scope_key, work_id)
            JOIN durable.permit p USING (scope_key, work_id)
            WHERE work_id = '%3$s'
            GROUP BY d.due_at
            """
                .formatted(later, earlier, work));
    return Duration.ofNanos(Long.parseLong(micros) * 1000);
  }
}
