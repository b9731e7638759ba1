package dev.handofffence.failover;

import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Problem;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FailoverView.Kind;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Fails over to a real streaming standby, with restricted roles and a multi-host URL.
 *
 * <p>{@link Merchant} enqueues four jobs per order. Their states and charges are listed in this
 * sequence: IDEMPOTENT, PROVIDER_KEYED, RECONCILE_BEFORE_RETRY, MANUAL_RESOLUTION.
 */
@Tag("slow")
@Timeout(300)
class StandbyFailoverTest {
  @AutoClose
  private final PostgresCluster primary =
      PostgresCluster.startPrimary(
          Map.of("fsync", "off", "wal_keep_size", "64MB", "wal_retrieve_retry_interval", "100ms"));

  @AutoClose private final PostgresCluster standby = primary.startStandby(Map.of());
  private final Merchant merchant = deploy();

  @Test
  void asynchronousFailover_staysWithinTheDocumentedLimits() {
    assertThat(merchant.findings()).contains("All standbys are asynchronous");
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
      assertThat(merchant.charges("repeated")).containsExactly(1, 1, 1, 2);
      assertThat(merchant.states("repeated")).containsOnly(SUCCEEDED);
      assertThat(merchant.charges("canceled")).containsExactly(1, 1, 1, 0);
      assertThat(merchant.states("scheduled")).containsOnly(READY);
      assertThat(merchant.findings()).contains("Failover 1 (promotion)");
      assertThat(merchant.operator.failovers().ambiguousJobs()).isEqualTo(Map.of(1, 5L));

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
    merchant.store.declareSynchronousReplication(true);
    merchant.store.useSentinel(true);
    set(primary, "synchronous_standby_names = '*'");
    awaitTrue(primary, "SELECT sync_state = 'sync' FROM pg_stat_replication");
    assertThat(merchant.findings()).doesNotContain("synchronous_standby_names");
    List.of("ran", "denied", "repeated", "canceled").forEach(merchant::enqueue);
    merchant.cancel("canceled");
    merchant.run();
    merchant.denied.add("denied");
    merchant.enqueue("backlog");
    cutReplication();

    try (Worker worker = merchant.worker().start()) {
      awaitTrue(primary, "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
      primary.crash();
      standby.promote();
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
  void crashAndPlannedSwitchover_needNoOperator() {
    merchant.enqueue("backlog");
    primary.crash();
    primary.start();
    assertThat(merchant.operator.failovers().prepareSwitchover(Duration.ofHours(1))).isTrue();
    cutReplication();
    merchant.run();
    primary.stop();
    standby.promote();
    merchant.run();
    assertThat(merchant.charges("backlog")).containsOnly(0);

    sql(standby, "UPDATE durable.server SET switchover_until = now()");
    merchant.run();
    assertThat(merchant.charges("backlog")).containsOnly(1);
    assertFailover(Kind.PROMOTION, true);
  }

  @Test
  void pointInTimeRecovery_isNotCoveredBySynchronousReplication() {
    merchant.store.declareSynchronousReplication(true);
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
    assertFailover(Kind.RECOVERY, false);
  }

  @Test
  void sentinel_detectsASnapshotButNotACleanRestart() throws IOException {
    merchant.store.useSentinel(true);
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

  private Merchant deploy() {
    sql(primary, DurableDatabase.script("create-example-roles.sql"));
    sql(primary, "ALTER ROLE " + DurableDatabase.OWNER + " LOGIN");
    WorkStore.of(dataSource(DurableDatabase.OWNER)).roles(DurableDatabase.ROLES).deploy();
    return new Merchant(
        dataSource(DurableDatabase.OWNER),
        dataSource(DurableDatabase.RUNTIME),
        dataSource(DurableDatabase.DISPATCHER),
        dataSource(DurableDatabase.OPERATOR));
  }

  private DataSource dataSource(String role) {
    var source = new PGSimpleDataSource();
    source.setUrl(
        "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/postgres?targetServerType=primary&hostRecheckSeconds=0"
            .formatted(primary.port(), standby.port()));
    source.setUser(role);
    return source;
  }

  /** Lets the standby catch up, and then disconnects it. */
  private void cutReplication() {
    awaitTrue(
        standby,
        "SELECT pg_last_wal_replay_lsn() >= '%s'"
            .formatted(sql(primary, "SELECT pg_current_wal_flush_lsn()")));
    set(standby, "primary_conninfo = ''");
    awaitTrue(standby, "SELECT count(*) = 0 FROM pg_stat_wal_receiver");
  }

  private void assertFailover(Kind kind, boolean lossless) {
    assertThat(merchant.operator.failovers().list())
        .extracting(FailoverView::kind, FailoverView::lossless)
        .containsExactly(tuple(kind, lossless));
  }

  /**
   * Makes reconciliation due immediately. Then waits until every unfinished job either needs an
   * operator or is at least a day from being due.
   */
  private static void awaitIdle(PostgresCluster server) {
    sql(server, Merchant.RECONCILE_NOW);
    awaitTrue(
        server,
        "SELECT count(*) = 0 FROM durable.dispatch WHERE reason = 'reconciliation_required'"
            + " OR state <> 'suspended' AND due_at < now() + interval '1 day'");
  }

  private static void awaitProblem(Worker worker, Problem problem) {
    await()
        .atMost(Merchant.TIMEOUT)
        .untilAsserted(() -> assertThat(worker.health().problem()).contains(problem));
  }

  private static void awaitTrue(PostgresCluster server, String query) {
    await(query).atMost(Merchant.TIMEOUT).until(() -> sql(server, query).equals("t"));
  }

  private static void set(PostgresCluster server, String setting) {
    sql(server, "ALTER SYSTEM SET " + setting);
    server.run("pg_ctl", "reload");
  }

  private static String sql(PostgresCluster server, String sql) {
    return server.run("psql", "-XAtc", sql);
  }
}
