package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.GatedConnections;
import dev.handofffence.fixture.Store;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WirePoint;
import dev.handofffence.testing.WireProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** A host gets over every kind of loss of its database. */
@Timeout(300)
class WorkerLossTest {

  private final Store store = new Store();
  private final WorkContract<String, String> definition = WorkerFixture.keyed();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void sessionsEndedByAnAdministrator_areReplaced() {
    Worker.Builder worker = runtime(store.database.runtime(), store.database.dispatcher());
    try (Worker host = WorkerFixture.quick(worker).start()) {
      assertRunsAfter(host, () -> WorkerFixture.killSessions(store));
      assertRunsAfter(host, () -> WorkerFixture.killSessions(store));
    }
  }

  @Test
  void pooledSessionsEndedByAnAdministrator_areReplaced() {
    try (HikariDataSource runtimePool = pool(DurableDatabase.RUNTIME, 8);
        HikariDataSource dispatcherPool = pool(DurableDatabase.DISPATCHER, 1)) {
      Worker.Builder worker = runtime(runtimePool, dispatcherPool);
      try (Worker host = WorkerFixture.quick(worker).start()) {
        assertRunsAfter(host, () -> WorkerFixture.killSessions(store));
      }
    }
  }

  @Test
  void hostThatIsClosedDuringAnOutage_stopsAllTheSame() {
    GatedConnections connections = new GatedConnections(store.database.runtime(), name -> true);
    Worker.Builder worker = runtime(connections, store.database.dispatcher());
    Worker host = WorkerFixture.quick(worker).start();
    WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    connections.refuseWith(new SQLException("down", "08006"));
    WorkerFixture.killSessions(store);
    WorkerFixture.untilState(host, WorkerHealth.State.UNAVAILABLE);

    host.close();

    assertThat(host.health().state()).isEqualTo(WorkerHealth.State.STOPPED);
  }

  /** Such as a class of a pool that cannot be loaded; the loop outlives it. */
  @Test
  void dataSourceThatThrowsAnError_isTriedAgain() {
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
    Worker.Builder worker = runtime(store.database.runtime(), dispatcher);
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.UNAVAILABLE);
      broken.set(false);
      WorkerFixture.untilSucceeded(store, store.enqueue(definition));
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    }
  }

  @Test
  void readOnlyServer_isLeftForTheOneThatCanBeWritten() {
    Worker.Builder worker = runtime(store.database.runtime(), store.database.dispatcher());
    try (Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      setReadOnly("on"); // as after a failover, when the old primary has become a standby
      WorkerFixture.killSessions(store);
      WorkerFixture.untilState(host, WorkerHealth.State.UNAVAILABLE);

      setReadOnly("off");
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      WorkerFixture.untilSucceeded(store, store.enqueue(definition));
    }
  }

  @Test
  void networkThatBreaks_isReconnected() {
    try (WireProxy proxy = store.database.proxy()) {
      Worker.Builder worker = runtime(proxy);
      try (Worker host = WorkerFixture.quick(worker).start()) {
        WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
        WireFault discovery =
            proxy.cut(WirePoint.before(sql -> sql.contains("recursive \"lane\"")));
        WireFault heartbeat = proxy.cut(WirePoint.after("LISTEN durable_work"));
        WorkerFixture.until(() -> discovery.isReached() && heartbeat.isReached());

        WorkerFixture.untilSucceeded(store, store.enqueue(definition));
        WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      }
    }
  }

  /** The server's answer never comes and no side resets the connection. */
  @Test
  void halfOpenConnection_isGivenUpAfterABound() {
    try (WireProxy proxy = store.database.proxy()) {
      Worker.Builder worker = runtime(proxy);
      try (Worker host = WorkerFixture.quick(worker).start()) {
        WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
        try (WireFault silence =
            proxy.hold(WirePoint.after(sql -> sql.contains("recursive \"lane\"")))) {
          silence.awaitReached();
          WorkerFixture.untilSucceeded(store, store.enqueue(definition));
        }
        WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      }
    }
  }

  private void assertRunsAfter(Worker host, Runnable loss) {
    WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    loss.run();
    WorkerFixture.untilSucceeded(store, store.enqueue(definition));
    WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
    assertThat(host.health().problem()).isEmpty();
  }

  private Worker.Builder runtime(WireProxy proxy) {
    return runtime(
        store.database.through(proxy, DurableDatabase.RUNTIME),
        store.database.through(proxy, DurableDatabase.DISPATCHER));
  }

  private Worker.Builder runtime(DataSource worker, DataSource dispatcher) {
    return store
        .builder(worker)
        .dispatcher(dispatcher)
        .register(Body.executor(definition, WorkerFixture.succeeding()));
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
