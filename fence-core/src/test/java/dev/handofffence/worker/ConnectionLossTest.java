package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.GatedConnections;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WirePoint;
import dev.handofffence.testing.WireProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** Tests that a worker recovers from lost database connections. */
@Timeout(300)
class ConnectionLossTest {

  @AutoClose private final Store store = Store.unpooled();
  private final WorkContract<String, String> contract = WorkerFixture.keyed();

  @Test
  void terminatedSessions_areReplaced() {
    Worker.Builder builder = newWorker(store.database.runtime(), store.database.dispatcher());
    try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
      assertRunsAfter(worker, () -> WorkerFixture.killSessions(store));
      assertRunsAfter(worker, () -> WorkerFixture.killSessions(store));
    }
  }

  @Test
  void terminatedPooledSessions_areReplaced() {
    try (HikariDataSource runtimePool = pool(DurableDatabase.RUNTIME, 8);
        HikariDataSource dispatcherPool = pool(DurableDatabase.DISPATCHER, 1)) {
      Worker.Builder builder = newWorker(runtimePool, dispatcherPool);
      try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
        assertRunsAfter(worker, () -> WorkerFixture.killSessions(store));
      }
    }
  }

  /** The worker ignores a failure of its statistics, but must still notice the new session. */
  @Test
  void sessionLostDuringStatistics_reportsTheCommitCounterAtOnce() throws SQLException {
    Worker.Builder builder =
        newWorker(store.database.runtime(), store.database.dispatcher())
            .heartbeatInterval(Duration.ofMinutes(5));
    try (Connection other = store.database.superuser().getConnection()) {
      other.setAutoCommit(false);
      DSL.using(other).execute("LOCK TABLE durable.backlog_sample");
      try (Worker _ = builder.start()) {
        WorkerFixture.until(() ->
            WorkerFixture.isTrue(
                store,
                "SELECT count(pg_terminate_backend(pid)) > 0 FROM pg_stat_activity"
                    + " WHERE datname = current_database() AND wait_event = 'relation'"));
        other.rollback();

        await()
            .atMost(Duration.ofMinutes(1))
            .until(() ->
                WorkerFixture.isTrue(store, "SELECT commit_no > 1 FROM durable.worker_commit"));
      }
    }
  }

  @Test
  void close_succeedsDuringAnOutage() {
    GatedConnections connections = new GatedConnections(store.database.runtime(), name -> true);
    Worker.Builder builder = newWorker(connections, store.database.dispatcher());
    Worker worker = WorkerFixture.fastPolling(builder).start();
    WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
    connections.refuseWith(new SQLException("down", "08006"));
    WorkerFixture.killSessions(store);
    WorkerFixture.untilState(worker, WorkerHealth.State.UNAVAILABLE);

    worker.close();

    assertThat(worker.health().state()).isEqualTo(WorkerHealth.State.STOPPED);
  }

  @Test
  void classThatCannotBeLoaded_asksForARestartAndIsRetried() {
    AtomicBoolean broken = new AtomicBoolean(true);
    DataSource dispatcher =
        new AbstractDataSource() {
          @Override
          public Connection getConnection() throws SQLException {
            if (broken.get()) {
              throw new NoClassDefFoundError("pool/Metrics");
            }
            return store.database.dispatcher().getConnection();
          }

          @Override
          public Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
          }
        };
    Worker.Builder builder = newWorker(store.database.runtime(), dispatcher);
    try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.STALLED);
      broken.set(false);
      WorkerFixture.untilSucceeded(store, store.enqueue(contract));
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
    }
  }

  @Tag("slow")
  @Test
  void readOnlyServer_causesAReconnect() {
    Worker.Builder builder = newWorker(store.database.runtime(), store.database.dispatcher());
    try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      setReadOnly("on"); // simulates a primary that was demoted in a failover
      WorkerFixture.killSessions(store);
      WorkerFixture.untilState(worker, WorkerHealth.State.UNAVAILABLE);

      setReadOnly("off");
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilSucceeded(store, store.enqueue(contract));
    }
  }

  @Tag("slow")
  @Test
  void networkFailure_causesAReconnect() {
    try (WireProxy proxy = store.database.proxy()) {
      Worker.Builder builder = newWorker(proxy);
      try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
        WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
        WireFault poll = proxy.cut(WirePoint.before(ConnectionLossTest::isPollQuery));
        WireFault heartbeat = proxy.cut(WirePoint.after("LISTEN durable_work"));
        WorkerFixture.until(() -> poll.isReached() && heartbeat.isReached());

        WorkerFixture.untilSucceeded(store, store.enqueue(contract));
        WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      }
    }
  }

  /**
   * The proxy withholds the response to a poll but keeps the connection open, so only a timeout can
   * detect the failure.
   */
  @Test
  @Tag("slow")
  void halfOpenConnection_timesOut() {
    try (WireProxy proxy = store.database.proxy()) {
      Worker.Builder builder = newWorker(proxy);
      try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
        WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
        try (WireFault stall = proxy.hold(WirePoint.after(ConnectionLossTest::isPollQuery))) {
          stall.awaitReached();
          WorkerFixture.untilSucceeded(store, store.enqueue(contract));
        }
        WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      }
    }
  }

  private static boolean isPollQuery(String sql) {
    return sql.contains("with recursive");
  }

  private void assertRunsAfter(Worker worker, Runnable disconnect) {
    WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
    disconnect.run();
    WorkerFixture.untilSucceeded(store, store.enqueue(contract));
    WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
    // health() reports a problem until every worker thread that lost its session has run again.
    WorkerFixture.until(() -> worker.health().problem().isEmpty());
  }

  private Worker.Builder newWorker(WireProxy proxy) {
    return newWorker(
        store.database.through(proxy, DurableDatabase.RUNTIME),
        store.database.through(proxy, DurableDatabase.DISPATCHER));
  }

  private Worker.Builder newWorker(DataSource runtime, DataSource dispatcher) {
    return store
        .builder(runtime)
        .dispatcher(dispatcher)
        .register(Body.executor(contract, WorkerFixture.succeeding()));
  }

  private void setReadOnly(String value) {
    store.database.execute(
        "BEGIN READ WRITE; ALTER DATABASE %s SET default_transaction_read_only = %s; COMMIT"
            .formatted(store.database.name(), value));
  }

  private HikariDataSource pool(String role, int size) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(store.database.jdbcUrl());
    config.setUsername(role);
    config.setPassword(DurableDatabase.PASSWORD);
    config.setMaximumPoolSize(size);
    config.setMinimumIdle(0);
    return new HikariDataSource(config);
  }
}
