package dev.handofffence.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Problem;
import dev.handofffence.WorkQueue;
import dev.handofffence.batch.Charges;
import dev.handofffence.batch.Payouts;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.Map;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests batches whose handoffs a standby lacks, and judges by the bank's books. */
@Tag("slow")
class BatchFailoverTest extends ReplicatedStore {

  private final Payouts payouts = new Payouts();

  @Test
  void file_waitsUntilTheSynchronousStandbyHasEveryHandoff() throws Exception {
    sql(primary, Payouts.SELLERS + ";" + Payouts.ADD_SELLERS);
    payouts.contract = payouts.contract.leaseDuration(Duration.ofMinutes(5));
    payouts.enqueue(merchant.queue, 5);
    set(primary, "synchronous_standby_names = '*'");
    awaitTrue(primary, "SELECT sync_state = 'sync' FROM pg_stat_replication");
    payouts.atAuthorization(5, key -> cutReplication());

    var run = Background.start(() -> worker().runOnce(5, Merchant.TIMEOUT));
    // Earlier commits, such as the claim, wait for the standby too, but only briefly.
    awaitTrue(primary, "SELECT count(*) = 5 FROM durable.handoff WHERE awaits_file");
    awaitTrue(primary, "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
    assertThat(payouts.bank.paid()).isEmpty();
    set(primary, "synchronous_standby_names = ''");
    run.result();

    assertThat(payouts.audit()).isEqualTo(Map.of("SUCCEEDED/YES", 5L));
  }

  @Test
  void sharedHandoff_waitsForTheSynchronousStandby() throws Exception {
    sql(primary, Charges.TABLES + ";" + Charges.ADD_CUSTOMERS);
    Charges charges = new Charges();
    charges.contract = charges.contract.leaseDuration(Duration.ofMinutes(5));
    charges.enqueue(merchant.queue, 5);
    set(primary, "synchronous_standby_names = '*'");
    awaitTrue(primary, "SELECT sync_state = 'sync' FROM pg_stat_replication");
    WorkQueue queue =
        WorkQueue.builder(DSL.using(dataSource(DurableDatabase.RUNTIME), SQLDialect.POSTGRES))
            .scopeBinder(Charges.together(5, this::cutReplication))
            .build();
    Worker.Builder worker =
        Worker.builder(queue)
            .dispatcher(dataSource(DurableDatabase.DISPATCHER))
            .register(charges.definition(Charges.Call.EACH, Charges::usual));

    var run = Background.start(() -> worker.runOnce(5, Merchant.TIMEOUT));
    awaitTrue(
        primary,
        "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
            + " AND query LIKE '%COMMIT' AND query_start < now() - interval '1.2 seconds'");
    assertThat(charges.charged()).isEmpty();
    set(primary, "synchronous_standby_names = ''");
    run.result();

    assertThat(charges.charged()).isEqualTo(Charges.upTo(5));
    assertThat(charges.calls).containsExactly(Charges.upTo(5));
  }

  private Worker.Builder worker() {
    return Worker.builder(merchant.queue)
        .dispatcher(dataSource(DurableDatabase.DISPATCHER))
        .register(payouts.definition());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void failover_paysEachMemberOnce(boolean isDuringTheUpload) {
    sql(primary, Payouts.SELLERS + ";" + Payouts.ADD_SELLERS);
    payouts.contract = payouts.contract.leaseDuration(Duration.ofMinutes(2));
    payouts.enqueue(merchant.queue, 20);
    payouts.atAuthorization(
        11,
        key -> {
          sql(primary, "CHECKPOINT"); // flushes the first ten handoffs
          cutReplication();
        });
    Runnable failOver =
        () -> {
          payouts.bank.duringUpload = () -> {};
          payouts.bank.beforeSendCheck = () -> {};
          primary.crash();
          standby.promote();
        };
    if (isDuringTheUpload) {
      payouts.bank.duringUpload = () -> Background.run(failOver).join();
    } else {
      payouts.bank.beforeSendCheck = () -> Background.run(failOver).join();
    }

    try (Worker worker = worker().start()) {
      awaitProblem(worker, Problem.FAILOVER_DETECTED);
      await()
          .atMost(Merchant.TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .until(() -> {
            sql(standby, Merchant.RECONCILE_NOW);
            return sql(standby, "SELECT count(*) FROM durable.dispatch").equals("0");
          });
    }

    assertThat(payouts.audit()).isEqualTo(Map.of("SUCCEEDED/YES", 20L));
    if (isDuringTheUpload) {
      assertThat(payouts.bank.files).containsExactly(20);
    } else {
      assertThat(sql(standby, "SELECT string_agg(DISTINCT code, ' ') FROM durable.work_history"))
          .contains(Problem.HANDOFF_NOT_COMMITTED.code(), Problem.BATCH_STOPPED.code());
    }
  }
}
