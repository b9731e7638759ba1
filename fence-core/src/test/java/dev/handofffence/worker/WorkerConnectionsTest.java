package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests how a worker uses its connection pool. The worker holds up to three connections for its own
 * use, and claims no jobs while it cannot obtain the connections that it needs.
 */
@Timeout(300)
@Tag("slow")
class WorkerConnectionsTest {

  private static Store store;
  private final WorkContract<String, String> contract = WorkerFixture.keyed();

  @BeforeAll
  static void open() {
    store = Store.unpooled();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @Test
  void missingConnection_preventsClaiming() throws Exception {
    UUID work = store.enqueue(contract);
    try (HikariDataSource pool = impatientPool(5)) {
      List<Connection> borrowed = borrow(pool, 4);
      try (Worker worker = newWorker(pool, 1).start()) {
        WorkerFixture.untilState(worker, WorkerHealth.State.UNAVAILABLE);
        assertThat(worker.health().problem()).contains(Problem.STORE_UNAVAILABLE);
        assertThat(store.state(work)).isEqualTo("ready");

        closeAll(borrowed);
        WorkerFixture.untilSucceeded(store, work);
      }
    }
  }

  @Test
  void exhaustedPool_losesNoLeaseOrOutcome() throws Exception {
    WorkerFixture.BlockingExecutors blocking = new WorkerFixture.BlockingExecutors();
    UUID work = store.enqueue(contract);
    WorkerFixture.renewEarly(store, work);
    try (HikariDataSource pool = impatientPool(5)) {
      // Open all connections in advance, so that the handoff cannot time out while connecting.
      closeAll(borrow(pool, 5));
      Worker.Builder builder =
          store.builder(pool).register(Body.executor(contract, blocking.cancelable()));
      try (Worker worker = builder.start()) {
        WorkerFixture.until(() -> blocking.running.getCount() == 0);
        List<Connection> borrowed = borrow(pool, 3); // the worker holds the other two
        assertThatThrownBy(pool::getConnection).isInstanceOf(SQLTransientConnectionException.class);
        String initialExpiry = store.dispatch(work, "lease_expires_at");
        WorkerFixture.until(() -> !store.dispatch(work, "lease_expires_at").equals(initialExpiry));
        blocking.mayFinish.countDown();
        WorkerFixture.untilSucceeded(store, work);

        closeAll(borrowed);
        WorkerFixture.untilHealthy(worker);
      }
    }
    assertThat(store.history(work)).isEqualTo("enqueued claimed succeeded");
  }

  @Test
  void defaultWorker_holdsTwoConnectionsWhenIdle() {
    List<UUID> jobs = Stream.generate(() -> store.enqueue(contract)).limit(20).toList();
    try (HikariDataSource pool = pool(10);
        Worker worker =
            Worker.builder(WorkQueue.of(DSL.using(pool, SQLDialect.POSTGRES)))
                .dispatcher(store.database.dispatcher())
                .register(Body.executor(contract, WorkerFixture.succeeding()))
                .start()) {
      jobs.forEach(work -> WorkerFixture.untilSucceeded(store, work));

      WorkerFixture.until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 2);
      WorkerFixture.until(() ->
          WorkerFixture.isTrue(
              store,
              "SELECT count(*) = 0 FROM pg_stat_activity WHERE datname = current_database() AND usename = 'fence_it_dispatcher'"));
      assertThat(worker.health().concurrency()).isEqualTo(32);
    }
  }

  @Test
  void poolThatLeavesNoConnectionForAnExecutor_isRefused() {
    try (HikariDataSource sharedPool = pool(3)) {
      Worker.Builder builder = newWorker(sharedPool, 1).dispatcher(sharedPool);
      assertThatThrownBy(builder::start)
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR100")
          .hasMessageContaining("pool size is 3, but this worker holds up to 3")
          .hasMessageContaining("increase it to at least 4");
    }
  }

  /**
   * Borrows a connection. Retries after a timeout, because connecting on a busy machine can take
   * longer than the pool allows.
   */
  private static Connection connect(HikariDataSource pool) throws SQLException {
    while (true) {
      try {
        return pool.getConnection();
      } catch (SQLTransientConnectionException e) {
        LockSupport.parkNanos(1_000_000);
      }
    }
  }

  private static List<Connection> borrow(HikariDataSource pool, int count) throws SQLException {
    List<Connection> borrowed = new ArrayList<>();
    while (borrowed.size() < count) {
      borrowed.add(connect(pool));
    }
    return borrowed;
  }

  private static void closeAll(List<Connection> connections) throws SQLException {
    for (Connection connection : connections) {
      connection.close();
    }
  }

  private Worker.Builder newWorker(HikariDataSource pool, int concurrency) {
    return store
        .builder(pool)
        .concurrency(concurrency)
        .register(Body.executor(contract, WorkerFixture.succeeding()));
  }

  private HikariDataSource pool(int size) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(store.database.jdbcUrl());
    pool.setUsername(DurableDatabase.RUNTIME);
    pool.setPassword(DurableDatabase.PASSWORD);
    pool.setMaximumPoolSize(size);
    pool.setMinimumIdle(0);
    return pool;
  }

  /** Returns a pool that gives up quickly, for the tests that exhaust it. */
  private HikariDataSource impatientPool(int size) {
    HikariDataSource pool = pool(size);
    pool.setConnectionTimeout(250);
    return pool;
  }
}
