package dev.handofffence.enqueue;

import static dev.handofffence.fixture.EnqueueFixture.SEND;
import static dev.handofffence.fixture.EnqueueFixture.assertRejected;
import static dev.handofffence.fixture.EnqueueFixture.duplicateOf;
import static dev.handofffence.fixture.EnqueueFixture.request;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.EnqueueResult;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.EnqueueFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Verifies the rows that are stored for a request. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StoredRequestTest {

  @AutoClose private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();

  @Test
  void allContractSettings_areStored() {
    WorkContract<byte[], String> contract =
        WorkContract.of(
                "invoices.print", byte[].class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
            .version(11)
            .retryPolicy(
                RetryPolicy.maxAttempts(7)
                    .backoff(Duration.ofMillis(1500), Duration.ofDays(45))
                    .maxAge(Duration.ofDays(300)))
            .timeout(Duration.ofHours(30))
            .leaseDuration(Duration.ofMillis(250));

    EnqueueResult work =
        fixture
            .queue()
            .enqueueAndCommit(
                contract
                    .request("k1", new byte[] {0, 1, (byte) 0xff})
                    .priority(9)
                    .header("trace", "a\"b"));

    assertThat(
            storedColumns(
                work,
                "name, version, payload_format, result_format, payload, provider_safety, dispatch.rank,"
                    + " max_attempts,  headers"))
        .isEqualTo(
            "(invoices.print,11,bytes,text,\"\\\\x0001ff\",reconcile_before_retry,0,7,\"{trace,\"\"a\\\\\"\"b\"\"}\")");
    // Intervals must not use days or months, whose length varies.
    assertThat(
            storedColumns(
                work,
                "retry_initial, retry_maximum, max_age, lease_duration, attempt_timeout,"
                    + " retry_jitter"))
        .isEqualTo("(00:00:01.5,1080:00:00,7200:00:00,00:00:00.25,30:00:00,0.2)");
  }

  @Test
  void changedPolicy_doesNotAffectExistingJobs() {
    WorkContract<String, String> changed = SEND.retryPolicy(RetryPolicy.maxAttempts(30));
    EnqueueResult before = enqueue(request("k11", "x"));
    EnqueueResult after = enqueue(changed.request("k12", "x"));

    assertThat(storedColumns(before, "name, version, max_attempts"))
        .isEqualTo("(receipts.send,1,1000000)");
    assertThat(storedColumns(after, "name, version, max_attempts"))
        .isEqualTo("(receipts.send,1,30)");
  }

  @Test
  void delay_usesDatabaseClock() {
    EnqueueResult work =
        enqueue(request("k2", "later").delay(Duration.ofDays(366).minusNanos(1000)));

    assertThat(
            database.queryValue(
                """
                SELECT extract(epoch FROM d.due_at - w.enqueued_at) || ' ' || (w.enqueued_at >= s.created_at)
                    || ' ' || (w.enqueued_at <= clock_timestamp())
                FROM durable.dispatch d JOIN durable.work w USING (work_id)
                    JOIN durable.scope s ON s.scope_key = w.scope_key
                WHERE work_id = '%s'
                """
                    .formatted(work.workId())))
        .isEqualTo("31622399.999999 true true");
  }

  @Test
  void differentRetryPolicies_canBeEnqueuedInOneBatch() {
    List<EnqueueResult> results =
        fixture
            .queue()
            .enqueueAllAndCommit(
                List.of(
                    request("k4", "x").retryPolicy(RetryPolicy.maxAttempts(1)),
                    request("k5", "x"),
                    request("k6", "x")
                        .retryPolicy(RetryPolicy.maxAttempts(256).maxAge(Duration.ofDays(3)))));

    assertThat(results.stream().map(r -> storedColumns(r, "max_attempts, max_age")))
        .containsExactly("(1,)", "(1000000,120:00:00)", "(256,72:00:00)");
  }

  @Test
  void deadline_isTruncatedToMicroseconds() {
    Instant deadline = Instant.parse("2900-01-02T03:04:05.123456789Z");
    EnqueueResult work = enqueue(request("k7", "x").deadline(deadline));

    assertThat(
            database.queryValue(
                "SELECT deadline_at AT TIME ZONE 'UTC' FROM durable.dispatch WHERE work_id = '"
                    + work.workId()
                    + "'"))
        .isEqualTo("2900-01-02 03:04:05.123456");
  }

  @Test
  void delayBeyondTheDeadline_rejectsNewJobButNotDuplicate() {
    var request = request("delayed", "x").deadline(Instant.now().plus(Duration.ofDays(2)));
    var tooLate = request.delay(Duration.ofDays(3));

    assertRejected(Problem.DEADLINE_PASSED, () -> fixture.queue().enqueueAndCommit(tooLate));
    assertRejected(
        Problem.DEADLINE_PASSED,
        () -> fixture.queue().enqueueAllAndCommit(List.of(request("prompt", "x"), tooLate)));
    EnqueueResult work = enqueue(request.delay(Duration.ofDays(1)));
    assertThat(enqueue(tooLate)).matches(duplicateOf(work));
  }

  @Test
  void pastDeadline_rejectsNewJobButNotDuplicate() {
    Instant past = Instant.parse("2001-01-01T00:00:00Z");
    EnqueueResult work = enqueue(request("k8", "x"));

    assertThat(enqueue(request("k8", "x").deadline(past))).matches(duplicateOf(work));
    assertRejected(
        Problem.DEADLINE_PASSED,
        () -> fixture.queue().enqueueAndCommit(request("k9", "x").deadline(past)));
    assertThat(
            database.queryValue("SELECT count(*) FROM durable.work WHERE idempotency_key = 'k9'"))
        .isEqualTo("0");
  }

  @Test
  void enqueuedJob_isVisibleToDispatcher() throws Exception {
    EnqueueResult work = enqueue(request("k10", "x").priority(8));

    try (var connection = database.dispatcher().getConnection();
        var statement = connection.createStatement();
        var rows =
            statement.executeQuery(
                """
                SELECT state, rank, name, due_at <= clock_timestamp()
                FROM durable.dispatch_queue JOIN durable.contract USING (contract_key) WHERE work_id = '%s'
                """
                    .formatted(work.workId()))) {
      assertThat(rows.next()).isTrue();
      assertThat(rows.getString(1)).isEqualTo("ready");
      assertThat(rows.getInt(2)).as("rank is 9 minus priority").isEqualTo(1);
      assertThat(rows.getString(3)).isEqualTo(SEND.name());
      assertThat(rows.getBoolean(4)).as("due").isTrue();
    }
  }

  private EnqueueResult enqueue(WorkRequest<?, ?> request) {
    return fixture.queue().enqueueAndCommit(request);
  }

  private String storedColumns(EnqueueResult work, String columns) {
    return database.queryValue(
        """
        SELECT (%s)::text FROM durable.work JOIN durable.dispatch USING (scope_key, work_id, contract_key)
            JOIN durable.contract USING (contract_key) WHERE work_id = '%s'
        """
            .formatted(columns.contains(",") ? "ROW(" + columns + ")" : columns, work.workId()));
  }
}
