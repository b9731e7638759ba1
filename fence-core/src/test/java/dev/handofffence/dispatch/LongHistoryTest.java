package dev.handofffence.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.LargestResult;
import dev.handofffence.fixture.OldJobs;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.worker.RunResult;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that whatever reads several jobs reads a bounded number of their permits at once. */
@Timeout(300)
@Tag("slow")
class LongHistoryTest {

  private static final int JOBS = 24;
  private static final int ATTEMPTS = 500;
  private static final AuditInfo AUDIT = AuditInfo.reason("outage");

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract = OldJobs.contract();
  private final WorkFilter all = WorkFilter.all().contract(contract.name());
  private final LargestResult largest = new LargestResult();
  private final WorkOperator operator =
      WorkOperator.of(largest.observe(store.database.pool(DurableDatabase.OPERATOR)));

  @BeforeEach
  void writeJobs() {
    OldJobs.write(store, contract, JOBS, ATTEMPTS);
  }

  @AfterEach
  void noReadWasTooLarge() {
    assertThat(largest.rows()).isBetween(ATTEMPTS, 10_000);
  }

  @Test
  void claimsAndOutcomes() {
    assertThat(runWorkerOf(contract).retried()).isEqualTo(JOBS);
  }

  @Test
  void recovery() {
    for (WorkView job : operator.list(all, JOBS)) {
      store.lease(job.workId(), UUID.randomUUID());
      store.expireLease(job.workId());
    }

    assertThat(runWorkerOf(OldJobs.contract()).retried()).isEqualTo(JOBS);
  }

  @Test
  void bulkCommand() {
    assertThat(operator.dryRun().cancel(all, AUDIT).changed()).isEqualTo(JOBS);
    assertThat(operator.cancel(all, AUDIT).changed()).isEqualTo(JOBS);
  }

  @Test
  void settlementReport() {
    var period = Settlement.of(contract.name(), Instant.EPOCH, Instant.ofEpochSecond(1));
    var lines =
        operator.list(all, JOBS).stream()
            .map(job -> SettlementLine.applied(job.key()).providerKey(job.providerKey()));

    assertThat(operator.settlements().applyReport(period, lines, AUDIT).resolved()).isEqualTo(JOBS);
  }

  @Test
  void disablingTheScope() {
    operator.disableScope(Store.SCOPE, AUDIT);

    assertThat(operator.list(WorkFilter.byState(WorkState.SUSPENDED), 100)).hasSize(JOBS);
  }

  @Test
  void listingAfterARestore() {
    store.rotateEpoch();

    assertThat(operator.list(all, 100)).hasSize(JOBS);
  }

  private RunResult runWorkerOf(WorkContract<String, String> registered) {
    return store
        .builder(largest.observe(store.runtime()))
        .register(Body.executor(registered, OldJobs.timingOut()))
        .runOnce(JOBS, WorkerFixture.TIMEOUT);
  }
}
