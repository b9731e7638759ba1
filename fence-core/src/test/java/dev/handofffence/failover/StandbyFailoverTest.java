package dev.handofffence.failover;

import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Problem;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FailoverView.Kind;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Fails over to a real streaming standby, with restricted roles and a multi-host URL.
 *
 * <p>{@link Merchant} enqueues four jobs per order. Their states and charges are listed in this
 * sequence: IDEMPOTENT, PROVIDER_KEYED, RECONCILE_BEFORE_RETRY, MANUAL_RESOLUTION.
 */
@Tag("slow")
@Timeout(300)
class StandbyFailoverTest extends ReplicatedStore {

  private static final String ALL_DUE =
      "UPDATE durable.dispatch SET due_at = now(), not_before = NULL";

  @Test
  void asynchronousFailover_staysWithinTheDocumentedLimits() {
    assertThat(merchant.diagnoses()).contains("All standbys are asynchronous");
    List.of("ran", "denied", "canceled").forEach(merchant::enqueue);
    merchant.enqueue("scheduled", Duration.ofDays(30));
    cutReplication();
    merchant.cancel("canceled");
    merchant.enqueue("repeated");

    try (Worker worker = merchant.worker().start()) {
      awaitIdle(primary);
      assertThat(merchant.charges("denied")).containsOnly(1);
      assertThat(merchant.charges("repeated")).containsOnly(1);
      merchant.denied.add("denied");
      primary.crash();
      standby.promote();
      awaitProblem(worker, Problem.FAILOVER_DETECTED);
      merchant.enqueue("repeated");
      awaitIdle(standby);

      assertThat(merchant.charges("ran")).containsOnly(1);
      assertThat(merchant.states("ran"))
          .containsExactly(SUCCEEDED, SUCCEEDED, SUCCEEDED, SUSPENDED);
      assertThat(merchant.charges("denied")).containsOnly(1);
      assertThat(merchant.states("denied"))
          .containsExactly(SUSPENDED, SUSPENDED, SUCCEEDED, SUSPENDED);
      assertThat(merchant.charges("repeated")).containsOnly(1);
      assertThat(merchant.states("repeated"))
          .containsExactly(SUCCEEDED, SUCCEEDED, SUCCEEDED, SUSPENDED);
      assertThat(merchant.charges("canceled")).containsExactly(1, 1, 1, 0);
      assertThat(merchant.states("scheduled")).containsOnly(READY);
      assertThat(merchant.diagnoses()).contains("Failover 1 (promotion)");
      assertThat(merchant.operator.failovers().ambiguousJobs()).isEqualTo(Map.of(1, 6L));

      // The former primary restarts and receives new jobs. The worker must not run them.
      standby.stop();
      primary.start();
      merchant.enqueue("stale");
      awaitProblem(worker, Problem.STALE_TIMELINE);
      assertThat(merchant.charges("stale")).containsOnly(0);
    }
  }

  @Test
  void synchronousFailover_needsNoOperator() {
    merchant.store.declareSynchronousReplication(true, AuditInfo.reason("test").actor("olga"));
    merchant.store.detectSnapshots(true, AuditInfo.reason("test").actor("olga"));
    set(primary, "synchronous_standby_names = '*'");
    awaitTrue(primary, "SELECT sync_state = 'sync' FROM pg_stat_replication");
    assertThat(merchant.diagnoses()).doesNotContain("synchronous_standby_names");
    List.of("ran", "denied", "repeated", "canceled").forEach(merchant::enqueue);
    merchant.cancel("canceled");

    try (Worker worker = merchant.worker().start()) {
      awaitIdle(primary);
      merchant.denied.add("denied");
      merchant.enqueue("backlog", Duration.ofDays(2));
      cutReplication();
      sql(primary, "SET synchronous_commit = local; " + ALL_DUE);
      awaitTrue(primary, "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
      primary.crash();
      standby.promote();
      sql(standby, ALL_DUE);
      merchant.enqueue("repeated");
      awaitIdle(standby);
      await().atMost(Merchant.TIMEOUT).until(() -> worker.health().problem().isEmpty());
    }

    for (String order : List.of("ran", "denied", "repeated", "backlog")) {
      assertThat(merchant.charges(order)).containsOnly(1);
      assertThat(merchant.states(order)).containsOnly(SUCCEEDED);
    }
    assertThat(merchant.charges("canceled")).containsOnly(0);
    assertFailover(Kind.PROMOTION, true);
  }

  @Test
  void crashThatKeepsTheTimeline_isNoFailover() {
    merchant.enqueue("backlog");
    primary.crash();
    primary.start();

    merchant.run();

    assertThat(merchant.charges("backlog")).containsOnly(1);
    assertThat(merchant.operator.failovers().list()).isEmpty();
  }

  /**
   * A backup is restored and gets a standby, which is promoted before the application connects. A
   * restored disk snapshot keeps its timeline, so the result looks like an ordinary promotion.
   */
  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "true, true"})
  @Tag("nightly")
  void restoreAndPromotion_isNotCoveredBySynchronousReplication(
      boolean isSnapshot, boolean workerSurvives) throws IOException {
    merchant.store.declareSynchronousReplication(true, AuditInfo.reason("test").actor("olga"));
    try (Link worker = new Link(merchant, dataSource(DurableDatabase.RUNTIME), "worker")) {
      worker.cut();
      merchant.enqueue("ran");
      cutReplication(); // the standby is now a backup
      worker.restore();
      awaitIdle(primary);
      worker.cut();
      primary.crash();
      if (isSnapshot) {
        standby.crash();
        Files.delete(standby.dataDirectory().resolve("standby.signal"));
        standby.start();
      } else {
        standby.promote();
      }
      try (PostgresCluster leader = standby.startStandby(Map.of())) {
        sql(standby, "CREATE TABLE replicated ()");
        awaitTrue(leader, "SELECT to_regclass('replicated') IS NOT NULL");
        standby.crash();
        leader.promote();
        sources.forEach(source -> source.setPortNumbers(new int[] {leader.port(), leader.port()}));
        if (workerSurvives) {
          worker.restore();
          awaitTrue(leader, "SELECT count(*) > 0 FROM durable.failover_answer WHERE NOT confirms");
        }
        Worker restarted = merchant.worker().start();
        try (restarted) {
          awaitTrue(leader, "SELECT count(*) > 0 FROM durable.failover");
          sql(leader, "UPDATE durable.server SET review_at = NULL");
          awaitIdle(leader);
        }

        assertThat(merchant.charges("ran")).containsOnly(1);
        assertFailover(Kind.PROMOTION, false);
        assertThat(latest().acknowledgedAt()).isEmpty();
      }
    }
  }

  @Test
  void cleanSwitchover_needsNoLookupAndNoOperator() {
    switchOverWithDueJobs(100);
  }

  @Test
  void pointInTimeRecovery_isNotCoveredBySynchronousReplication() {
    merchant.store.declareSynchronousReplication(true, AuditInfo.reason("test").actor("olga"));
    merchant.enqueue("ran");
    standby.stop();
    sql(primary, "SELECT pg_create_restore_point('before')");
    merchant.run();
    standby.configure(
        Map.of("recovery_target_name", "before", "recovery_target_action", "promote"));
    standby.start();
    awaitTrue(standby, "SELECT NOT pg_is_in_recovery()");
    primary.crash();
    merchant.run();

    assertThat(merchant.charges("ran")).containsOnly(1);
    assertFailover(Kind.PROMOTION, false);
  }

  @Test
  void snapshotDetection_findsASnapshotButNotACleanRestart() throws IOException {
    merchant.store.detectSnapshots(true, AuditInfo.reason("test").actor("olga"));
    merchant.enqueue("ran");
    cutReplication();
    primary.stop();
    primary.start();
    merchant.run();
    assertThat(merchant.charges("ran")).containsOnly(1);
    primary.crash();
    standby.crash();
    // Without this file, the standby starts like a restored disk snapshot of the primary.
    Files.delete(standby.dataDirectory().resolve("standby.signal"));
    standby.start();
    merchant.run();

    assertThat(merchant.charges("ran")).containsOnly(1);
    assertFailover(Kind.RESTART, false);
  }

  @Test
  void logicalRestoreInTheSameDatabase_isDetected() {
    merchant.enqueue("ran");
    primary.run("pg_dump", "--schema=durable", "--format=custom", "--file=dump");
    merchant.run();
    sql(primary, "DROP SCHEMA durable CASCADE");
    primary.run("pg_restore", "--dbname=postgres", "dump");
    merchant.run();

    assertThat(merchant.charges("ran")).containsOnly(1);
    assertFailover(Kind.COPY, false);
  }
}
