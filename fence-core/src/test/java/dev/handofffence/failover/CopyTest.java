package dev.handofffence.failover;

import static dev.handofffence.failover.Merchant.AUDIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Problem;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.FailoverAdmin;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FailoverView.Kind;
import dev.handofffence.operator.FlowAdmin;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.PauseView;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the pause of a simulated copy. {@link RestoredCopyTest} makes real ones. */
class CopyTest {
  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final Merchant merchant =
      new Merchant(
          database.owner(),
          database.pool(DurableDatabase.RUNTIME),
          database.pool(DurableDatabase.DISPATCHER),
          database.pool(DurableDatabase.OPERATOR));
  private final FailoverAdmin failovers = merchant.operator.failovers();
  private final FlowAdmin flow = merchant.operator.flow();

  @BeforeEach
  void enqueue() {
    merchant.enqueue("next week", Duration.ofDays(7));
  }

  @Test
  void copy_namesTheCommandThatEndsItsPause() {
    copy();
    String command = "fence failover no-data-loss";
    try (Worker worker = merchant.worker().start()) {
      await()
          .atMost(Merchant.TIMEOUT)
          .untilAsserted(
              () -> assertThat(worker.health().problem()).contains(Problem.COPY_DETECTED));
      assertThat(worker.health().toString()).contains(command);
    }
    assertThat(merchant.diagnoses()).contains(command);
    assertThat(flow.pauses())
        .singleElement()
        .extracting(PauseView::reason)
        .asString()
        .contains(command);
    assertThat(chargesNextWeek()).isZero();

    failovers.confirmNoDataLoss(1, AUDIT);

    assertThat(chargesNextWeek()).isEqualTo(4);
  }

  @Test
  void acknowledgedCopy_sendsNothingUntilItIsResumed() {
    copy();
    failovers.acknowledge(1, AUDIT);
    assertThat(chargesNextWeek()).isZero();

    flow.resume(FlowTarget.all(), AUDIT);

    assertThat(chargesNextWeek()).isEqualTo(4);
  }

  @Test
  void operatorsPause_outlastsTheStatementThatNothingWasLost() {
    copy();
    assertThat(flow.pause(FlowTarget.all(), AUDIT)).isTrue();

    failovers.confirmNoDataLoss(1, AUDIT);

    assertThat(chargesNextWeek()).isZero();
  }

  @Test
  void statementAboutALaterFailover_doesNotEndThePause() {
    copy();
    database.execute("UPDATE durable.server SET timeline = 0; SELECT durable.check_server()");

    failovers.confirmNoDataLoss(2, AUDIT);

    assertThat(chargesNextWeek()).isZero();
  }

  @Test
  void rotationThatIsTheFirstUseOfACopy_pausesIt() {
    database.execute("UPDATE durable.server SET table_oid = 1");
    merchant.store.rotateEpoch(AUDIT);
    merchant.store.rotateEpoch(AUDIT);

    assertThat(failovers.list())
        .map(FailoverView::kind, FailoverView::isCopy)
        .containsExactly(tuple(Kind.ROTATION, false), tuple(Kind.ROTATION, true));
    assertThat(flow.pauses()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    // the server has recovered, the workers as (minutes since the heartbeat, stopped), a copy
    "true, '(6, false)', true",
    "true, '(6, false), (5.95, true)', true",
    "true, '(4, false)', false",
    "true, '(600, true)', false",
    "true, '(900, false), (600, true)', false",
    "true, '(600, false), (1, false)', false",
    "false, '(600, false)', false"
  })
  void recoveredServer_isACopyIfItsDataEndsLongAgoWithARunningWorker(
      boolean hasRecovered, String workers, boolean isCopy) {
    addWorkers(workers);
    if (hasRecovered) {
      database.execute("DELETE FROM durable.server_start");
    }

    assertThat(chargesNextWeek() == 0).isEqualTo(isCopy);
    assertThat(failovers.list()).hasSize(isCopy ? 1 : 0);
  }

  @Test
  void crashOfAStoreThatHasUsedRunOnceSinceItsLastWorkerDied_isNoCopy() {
    addWorkers("(600, false)");
    merchant.run();
    database.execute("DELETE FROM durable.server_start");

    assertThat(chargesNextWeek()).isEqualTo(4);
  }

  @Test
  void shortCrash_doesNotMakeALaterOutageOfTheWorkersACopy() {
    database.execute("DELETE FROM durable.server_start");
    merchant.review();
    database.execute("DELETE FROM durable.worker_commit"); // forgets the use of runOnce
    addWorkers("(600, false)");

    assertThat(failovers.pending()).isEmpty();
  }

  private void addWorkers(String values) {
    database.execute(
        """
        INSERT INTO durable.worker (worker_id, display_name, epoch, heartbeat_at, stopped_at)
        SELECT gen_random_uuid(), 'worker', gen_random_uuid(), now() - minutes * interval '1 minute', CASE WHEN stopped THEN now() END
        FROM (VALUES %s) AS w (minutes, stopped)
        """
            .formatted(values));
  }

  private void copy() {
    database.execute("UPDATE durable.server SET table_oid = 1; SELECT durable.check_server()");
  }

  private int chargesNextWeek() {
    merchant.review();
    database.execute("UPDATE durable.dispatch SET due_at = now(), not_before = NULL");
    merchant.run();
    return merchant.charges("next week").stream().mapToInt(each -> each).sum();
  }
}
