package dev.handofffence.queue;

import static dev.handofffence.queue.Requests.SCOPE;
import static dev.handofffence.queue.Requests.SEND;
import static dev.handofffence.queue.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.internal.queue.Enqueued;
import dev.handofffence.internal.queue.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What is written is what was asked for, by the database's clock. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SnapshotTest {

  private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();

  @AfterAll
  void close() {
    fixture.close();
  }

  @Test
  void everyPartOfADefinition_isKept() {
    WorkContract<byte[], String> definition =
        WorkContract.of(
                "invoices.print", byte[].class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
            .version(11)
            .retryPolicy(
                RetryPolicy.maxAttempts(7)
                    .backoff(Duration.ofMillis(1500), Duration.ofDays(45))
                    .maxAge(Duration.ofDays(300)))
            .timeout(Duration.ofHours(30))
            .leaseDuration(Duration.ofMillis(250))
            .notifyOnCompletion();

    Enqueued work =
        fixture
            .acceptance()
            .enqueue(
                new Request(
                    SCOPE,
                    definition
                        .request("k1", new byte[] {0, 1, (byte) 0xff})
                        .priority(9)
                        .header("trace", "a\"b")))
            .orElseThrow();

    assertThat(
            snapshot(
                work,
                "name, version, payload_format, result_format, payload, provider_safety, rank,"
                    + " max_attempts, contract.notify_on_completion, dispatch.notify_on_completion, headers"))
        .isEqualTo(
            "(invoices.print,11,bytes,text,\"\\\\x0001ff\",reconcile_before_retry,0,7,t,t,\"{trace,\"\"a\\\\\"\"b\"\"}\")");
    // Exact lengths of time: no days, no months.
    assertThat(
            snapshot(
                work,
                "retry_initial, retry_maximum, max_age, lease_duration, attempt_timeout,"
                    + " attempt_offsets, start_deadline_at - enqueued_at"))
        .isEqualTo("(00:00:01.5,1080:00:00,7200:00:00,00:00:00.25,30:00:00,,\"300 days\")");
  }

  @Test
  void anotherPolicy_isAnotherContractAndTheWorkKeepsItsOwn() {
    WorkContract<String, String> patient = SEND.retryPolicy(RetryPolicy.maxAttempts(30));
    Enqueued before = accept(request("c11", "k11", "x"));
    Enqueued after = accept(new Request(SCOPE, patient.request("k12", "x")));

    assertThat(snapshot(before, "name, version, max_attempts"))
        .isEqualTo("(receipts.send,1,1000000)");
    assertThat(snapshot(after, "name, version, max_attempts")).isEqualTo("(receipts.send,1,30)");
  }

  @Test
  void delay_countsFromAcceptanceByTheDatabase() {
    Enqueued work =
        accept(
            request(
                "c2", "k2", "later", sent -> sent.delay(Duration.ofDays(366).minusNanos(1000))));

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
  void attemptPlan_givesTheAttemptsAndTheirOffsets() {
    RetryPolicy plan =
        RetryPolicy.schedule(List.of(Duration.ZERO, Duration.ofNanos(1000), Duration.ofDays(2)))
            .maxAge(Duration.ofDays(3));
    Enqueued work = accept(request("c3", "k3", "planned", sent -> sent.retryPolicy(plan)));

    assertThat(snapshot(work, "max_attempts, attempt_offsets, max_age"))
        .isEqualTo("(3,\"{0,1,172800000000}\",72:00:00)");
  }

  @Test
  void plansOfDifferentLengths_fitIntoOneBatch() {
    List<OperationResult<Enqueued>> results =
        fixture
            .acceptance()
            .enqueueAll(
                List.of(
                    request("c4", "k4", "x", sent -> sent.retryPolicy(plan(1))),
                    request("c5", "k5", "x"),
                    request("c6", "k6", "x", sent -> sent.retryPolicy(plan(256)))));

    assertThat(
            results.stream()
                .map(r -> snapshot(r.orElseThrow(), "max_attempts, cardinality(attempt_offsets)")))
        .containsExactly("(1,1)", "(1000000,)", "(256,256)");
  }

  @Test
  void deadline_isKeptToTheMicrosecondAndNeverLater() {
    Instant deadline = Instant.parse("2900-01-02T03:04:05.123456789Z");
    Enqueued work = accept(request("c7", "k7", "x", sent -> sent.deadline(deadline)));

    assertThat(
            database.queryValue(
                "SELECT deadline_at AT TIME ZONE 'UTC' FROM durable.dispatch WHERE work_id = '"
                    + work.workId()
                    + "'"))
        .isEqualTo("2900-01-02 03:04:05.123456");
  }

  @Test
  void deadlineThatPassed_refusesNewWorkButNotARepetition() {
    Instant past = Instant.parse("2001-01-01T00:00:00Z");
    Enqueued work = accept(request("c8", "k8", "x"));

    assertThat(accept(request("c8", "k8", "x", sent -> sent.deadline(past))))
        .isEqualTo(new Enqueued(work.workId(), true, work.state()));
    assertThat(fixture.acceptance().enqueue(request("c9", "k9", "x", sent -> sent.deadline(past))))
        .isEqualTo(OperationResult.failure(Problem.DEADLINE_PASSED));
    assertThat(
            database.queryValue("SELECT count(*) FROM durable.work WHERE idempotency_key = 'k9'"))
        .isEqualTo("0");
  }

  @Test
  void acceptedWork_isSeenByTheDispatcher() throws Exception {
    Enqueued work = accept(request("c10", "k10", "x", sent -> sent.priority(8)));

    try (var connection = database.dispatcher().getConnection();
        var statement = connection.createStatement();
        var rows =
            statement.executeQuery(
                """
                SELECT state, rank, name, epoch_no = (SELECT epoch_no FROM durable.store), due_at <= clock_timestamp()
                FROM durable.dispatch_queue JOIN durable.contract USING (contract_key) WHERE work_id = '%s'
                """
                    .formatted(work.workId()))) {
      assertThat(rows.next()).isTrue();
      assertThat(rows.getString(1)).isEqualTo("ready");
      assertThat(rows.getInt(2)).as("nine less the priority").isEqualTo(1);
      assertThat(rows.getString(3)).isEqualTo(SEND.name());
      assertThat(rows.getBoolean(4)).as("active epoch").isTrue();
      assertThat(rows.getBoolean(5)).as("due").isTrue();
    }
  }

  private Enqueued accept(Request request) {
    return fixture.acceptance().enqueue(request).orElseThrow();
  }

  private String snapshot(Enqueued work, String columns) {
    return database.queryValue(
        """
        SELECT (%s)::text FROM durable.work JOIN durable.dispatch USING (scope_key, work_id, contract_key)
            JOIN durable.contract USING (contract_key) WHERE work_id = '%s'
        """
            .formatted(columns.contains(",") ? "ROW(" + columns + ")" : columns, work.workId()));
  }

  private static RetryPolicy plan(int attempts) {
    return RetryPolicy.schedule(IntStream.range(0, attempts).mapToObj(Duration::ofMinutes).toList())
        .maxAge(Duration.ofMinutes(attempts));
  }
}
