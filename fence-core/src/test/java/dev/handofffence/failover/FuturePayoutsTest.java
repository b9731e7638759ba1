package dev.handofffence.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a lossy failover leaves no work for an operator among 100,000 future payouts. */
@Tag("scale")
@Timeout(900)
class FuturePayoutsTest {

  /** Copies the only job. */
  private static final String MULTIPLY =
      """
      INSERT INTO durable.work (scope_key, contract_key, work_id, fingerprint, contract_name, idempotency_key, payload)
      SELECT scope_key, contract_key, lpad(to_hex(n), 32, '0')::uuid, fingerprint, contract_name, 'payout-' || n, payload
      FROM durable.work, generate_series(2, 100000) n;
      INSERT INTO durable.dispatch (due_at, not_before, scope_key, contract_key, work_id)
      SELECT due_at, not_before, scope_key, contract_key, lpad(to_hex(n), 32, '0')::uuid
      FROM durable.dispatch, generate_series(2, 100000) n;
      ANALYZE
      """;

  @AutoClose private final DurableDatabase database = DurableDatabase.fresh();
  private final Merchant merchant =
      new Merchant(
          database.owner(),
          database.pool(DurableDatabase.RUNTIME),
          database.pool(DurableDatabase.DISPATCHER),
          database.pool(DurableDatabase.OPERATOR));

  @Test
  void review_leavesEveryPayoutReady() {
    merchant.queue.enqueueAndCommit(
        Merchant.contract(ProviderSafety.MANUAL_RESOLUTION)
            .request("payout-1", "10 EUR")
            .delay(Duration.ofDays(20)));
    database.execute(MULTIPLY);
    database.execute("UPDATE durable.server SET timeline = 0");

    Worker worker = merchant.worker().start();
    try (worker) {
      await()
          .pollInterval(Duration.ofSeconds(2))
          .atMost(Duration.ofMinutes(10))
          .until(() -> count("failover_no = 0") == 0);
    }

    assertThat(count("state = 'ready' AND effect = 'no'")).isEqualTo(100_000);
    assertThat(merchant.operator.failovers().remainingTasks()).isEmpty();
    assertThat(countShownAs("unknown")).isEqualTo(100_000);

    merchant.operator.failovers().acknowledge(1, AuditInfo.reason("compared with the records"));
    assertThat(countShownAs("no")).isEqualTo(100_000);
  }

  private int countShownAs(String effect) {
    return Integer.parseInt(
        database.queryValue(
            "SELECT count(*) FROM durable.unfinished_work WHERE effect = '" + effect + "'"));
  }

  private int count(String condition) {
    return Integer.parseInt(
        database.queryValue("SELECT count(*) FROM durable.dispatch WHERE " + condition));
  }
}
