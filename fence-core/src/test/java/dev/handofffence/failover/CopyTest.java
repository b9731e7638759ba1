package dev.handofffence.failover;

import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static dev.handofffence.failover.Merchant.AUDIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Problem;
import dev.handofffence.Schedule;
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
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the pause of a simulated copy. {@link RestoredCopyTest} makes real ones. */
class CopyTest {
  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private Merchant merchant = startMerchant();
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
      assertThat(worker.health().toString()).contains(command, "crashed");
    }
    assertThat(merchant.diagnoses()).contains(command, "crashed");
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

  /** The store cannot see a restore of a backup that is less than five minutes old. */
  @Test
  void rotation_holdsAJobWhoseCancellationMayBeLost() {
    rotateAndRestart();
    failovers.acknowledge(1, AUDIT);

    assertThat(flow.pauses())
        .singleElement()
        .extracting(PauseView::reason)
        .asString()
        .contains("rotated", "recovery.md");
    assertThat(chargesNextWeek()).isZero();

    flow.resume(FlowTarget.all(), AUDIT);

    assertThat(chargesNextWeek()).isEqualTo(4);
  }

  @Test
  void pauseOfRotations_endsWhenNoneHasLostAnything() {
    rotateAndRestart();
    rotateAndRestart();

    failovers.confirmNoDataLoss(2, AUDIT);
    assertThat(chargesNextWeek()).isZero();

    failovers.confirmNoDataLoss(1, AUDIT);
    assertThat(chargesNextWeek()).isEqualTo(4);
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

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoreUnderARunningWorker_sendsNothing(boolean detectsSnapshots) {
    merchant.store.detectSnapshots(detectsSnapshots, AUDIT);
    try (Link worker = new Link(merchant, database.pool(DurableDatabase.RUNTIME), "worker")) {
      worker.cut();
      database.execute(
          "DELETE FROM durable.server_start; UPDATE durable.worker_commit SET commit_no = commit_no - 1000");
      worker.restore();
      await()
          .atMost(Merchant.TIMEOUT)
          .until(() -> failovers.list().stream().anyMatch(each -> each.kind() == Kind.LOST_COMMIT));
    }

    assertThat(chargesNextWeek()).isZero();
    assertThat(failovers.list().getFirst().evidence().toString())
        .contains("has lost commits")
        .doesNotContain("crashed");
    assertThat(flow.pauses().getFirst().reason()).contains("has lost commits");
  }

  @ParameterizedTest
  @CsvSource({
    // minutes since runOnce, the job at that time, a copy
    "7, unfinished, true",
    "720, unfinished, true",
    "720, schedule, true",
    "4, unfinished, false",
    "720, none, false"
  })
  void recoveredServerOfRunOnce_isACopyIfALaterCallCouldHaveRunAJob(
      int minutes, String job, boolean isCopy) {
    if (job.equals("schedule")) {
      merchant.queue.schedule(
          Schedule.every(Duration.ofDays(30), Merchant.contract(IDEMPOTENT).request("fee", "fee")));
    }
    merchant.run();
    // The test's server has really kept running, which a hidden timeline cannot show.
    database.execute(
        """
        UPDATE durable.worker_commit SET committed_at = now() - interval '%d minutes';
        UPDATE durable.server SET timeline = NULL;
        DELETE FROM durable.server_start
        """
            .formatted(minutes));
    if (job.equals("unfinished")) {
      database.executeWithoutTriggers("UPDATE durable.work SET enqueued_at = '2000-01-01'");
    }

    assertThat(chargesNextWeek() == 0).isEqualTo(isCopy);
    assertThat(failovers.list()).hasSize(isCopy ? 1 : 0);
  }

  @Test
  void runOnce_renewsItsRecordBeforeACrashWouldLookLikeASnapshot() {
    merchant.run();
    database.execute(
        "UPDATE durable.worker_commit SET committed_at = now() - interval '2 minutes'");

    merchant.run();

    assertThat(
            database.queryValue(
                "SELECT committed_at > now() - interval '2 minutes' FROM durable.worker_commit"))
        .isEqualTo("t");
  }

  @ParameterizedTest
  @CsvSource({
    // the last commit after the postmaster's start, the stored timeline, a copy
    "1 second, timeline, false",
    "-1 second, timeline, true",
    "1 second, NULL, true"
  })
  void recoveryUnderThePostmasterThatAWorkerHasUsed_isNoCopy(
      String delay, String timeline, boolean isCopy) {
    addWorkers("(600, false)");
    database.execute(
        """
        INSERT INTO durable.worker_commit
        SELECT worker_id, 1, pg_postmaster_start_time() + interval '%s', now(), 0, 'worker' FROM durable.worker;
        UPDATE durable.server SET timeline = %s;
        DELETE FROM durable.server_start
        """
            .formatted(delay, timeline));

    assertThat(chargesNextWeek() == 0).isEqualTo(isCopy);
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

  private Merchant startMerchant() {
    return new Merchant(
        database.owner(),
        database.pool(DurableDatabase.RUNTIME),
        database.pool(DurableDatabase.DISPATCHER),
        database.pool(DurableDatabase.OPERATOR));
  }

  private void rotateAndRestart() {
    merchant.store.rotateEpoch(AUDIT);
    merchant = startMerchant();
  }
}
