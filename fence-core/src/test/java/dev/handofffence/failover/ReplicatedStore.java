package dev.handofffence.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FailoverView.Answer;
import dev.handofffence.operator.FailoverView.Kind;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.postgresql.ds.PGSimpleDataSource;

/** The base of tests with a real streaming standby, restricted roles and a multi-host URL. */
abstract class ReplicatedStore {

  @AutoClose
  final PostgresCluster primary =
      PostgresCluster.startPrimary(
          Map.of("fsync", "off", "wal_keep_size", "64MB", "wal_retrieve_retry_interval", "100ms"));

  @AutoClose final PostgresCluster standby = primary.startStandby(Map.of());
  final List<PGSimpleDataSource> sources = new ArrayList<>();
  final Merchant merchant = deploy();

  /** Switches to a synchronous standby while two workers with default settings are busy. */
  void switchOverWithDueJobs(int perSafety) {
    merchant.store.declareSynchronousReplication(true, Merchant.AUDIT);
    set(primary, "synchronous_standby_names = '*'");
    awaitTrue(primary, "SELECT sync_state = 'sync' FROM pg_stat_replication");
    for (ProviderSafety safety : ProviderSafety.values()) {
      for (int first = 0; first < perSafety; first += 100) {
        merchant.queue.enqueueAllAndCommit(
            IntStream.range(first, first + 100)
                .mapToObj(i -> Merchant.contract(safety).request("order-" + i, "10 EUR"))
                .toList());
      }
    }
    // The provider is slow at first, so that the backlog lasts until the switchover.
    merchant.afterCharge = () -> LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(dataSource(DurableDatabase.RUNTIME));
      pool.setMaximumPoolSize(20);
      Worker one = merchant.worker(WorkQueue.of(DSL.using(pool, SQLDialect.POSTGRES))).start();
      Worker two = merchant.worker(WorkQueue.of(DSL.using(pool, SQLDialect.POSTGRES))).start();
      try (one;
          two) {
        awaitTrue(primary, "SELECT count(DISTINCT lease_owner) = 2 FROM durable.permit");
        primary.stop();
        merchant.afterCharge = () -> {};
        standby.promote();
        long due = Long.parseLong(sql(standby, "SELECT count(*) FROM durable.dispatch"));
        merchant.enqueue("afterward");

        await()
            .pollInterval(Duration.ofMillis(500))
            .atMost(Duration.ofMinutes(20))
            .until(() -> sql(standby, "SELECT count(*) FROM durable.dispatch").equals("0"));
        System.out.printf("%d jobs were unfinished at the switchover%n", due);
      }
    }
    assertThat(merchant.lookups).hasValue(0);
    for (ProviderSafety safety : ProviderSafety.values()) {
      assertThat(merchant.totalCharges(safety)).isEqualTo(perSafety + 1);
    }
    assertFailover(Kind.PROMOTION, true);
  }

  private Merchant deploy() {
    sql(primary, DurableDatabase.script("create-example-roles.sql"));
    sql(primary, "ALTER ROLE " + DurableDatabase.OWNER + " LOGIN");
    WorkStore.of(dataSource(DurableDatabase.OWNER)).roles(DurableDatabase.ROLES).deploy();
    return newMerchant();
  }

  Merchant newMerchant() {
    return new Merchant(
        dataSource(DurableDatabase.OWNER),
        dataSource(DurableDatabase.RUNTIME),
        dataSource(DurableDatabase.DISPATCHER),
        dataSource(DurableDatabase.OPERATOR));
  }

  DataSource dataSource(String role) {
    var source = new PGSimpleDataSource();
    source.setUrl(
        "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/postgres?targetServerType=primary&hostRecheckSeconds=0"
            .formatted(primary.port(), standby.port()));
    source.setUser(role);
    sources.add(source);
    return source;
  }

  /** Lets the standby catch up, and then disconnects it. */
  void cutReplication() {
    awaitTrue(
        standby,
        "SELECT pg_last_wal_replay_lsn() >= '%s'"
            .formatted(sql(primary, "SELECT pg_current_wal_flush_lsn()")));
    set(standby, "primary_conninfo = ''");
    awaitTrue(standby, "SELECT count(*) = 0 FROM pg_stat_wal_receiver");
  }

  FailoverView latest() {
    return merchant.operator.failovers().list().get(0);
  }

  void awaitAnswers(Answer... answers) {
    await()
        .atMost(Merchant.TIMEOUT)
        .untilAsserted(() ->
            assertThat(latest().workers())
                .map(FailoverView.WorkerAnswer::answer)
                .containsExactly(answers));
  }

  void assertFailover(Kind kind, boolean lossless) {
    assertThat(merchant.operator.failovers().list())
        .extracting(FailoverView::kind, FailoverView::isLossless)
        .containsExactly(tuple(kind, lossless));
  }

  /**
   * Lets the due jobs run, and makes reconciliation due. Then waits until every unfinished job
   * either needs an operator or is at least a day from being due.
   */
  static void awaitIdle(PostgresCluster server) {
    // Skipping the waits backdates the failover, which would change the result of a review.
    awaitTrue(
        server,
        "SELECT count(*) = 0 FROM durable.dispatch WHERE state <> 'suspended' AND due_at < now() + interval '1 day'");
    sql(server, Merchant.RECONCILE_NOW);
    awaitTrue(
        server,
        "SELECT count(*) = 0 FROM durable.dispatch WHERE reason = 'reconciliation_required'"
            + " OR state <> 'suspended' AND due_at < now() + interval '1 day'");
  }

  static void awaitProblem(Worker worker, Problem problem) {
    await()
        .atMost(Merchant.TIMEOUT)
        .untilAsserted(() -> assertThat(worker.health().problem()).contains(problem));
  }

  static void awaitTrue(PostgresCluster server, String query) {
    await(query).atMost(Merchant.TIMEOUT).until(() -> sql(server, query).equals("t"));
  }

  static void set(PostgresCluster server, String setting) {
    sql(server, "ALTER SYSTEM SET " + setting);
    server.run("pg_ctl", "reload");
  }

  static String sql(PostgresCluster server, String sql) {
    return server.run("psql", "-XAtc", sql);
  }
}
