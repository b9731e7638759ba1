package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CapturedLog;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A host keeps its connections for itself, and takes nothing while one is missing. */
@Timeout(300)
class WorkerConnectionsTest {

  private final Store store = new Store();
  private final WorkContract<String, String> definition = WorkerFixture.keyed();

  @AfterEach
  void close() {
    store.close();
  }

  /** They were once opened when first needed: ten seconds into the first long attempt. */
  @Test
  void hostThatLacksAConnection_takesNothing() throws Exception {
    UUID work = store.enqueue(definition);
    try (HikariDataSource pool = pool(5)) {
      List<Connection> taken = List.of(connect(pool), connect(pool));
      try (Worker host = runtime(pool, 1).start()) {
        WorkerFixture.untilState(host, WorkerHealth.State.UNAVAILABLE);
        assertThat(host.health().problem()).contains(Problem.STORE_UNAVAILABLE);
        assertThat(store.state(work)).isEqualTo("ready");

        for (Connection each : taken) {
          each.close();
        }
        WorkerFixture.untilSucceeded(store, work);
      }
    }
  }

  @Test
  void applicationThatTakesTheRestOfThePool_costsNoLease() throws Exception {
    WorkerFixture.Held held = new WorkerFixture.Held();
    WorkContract<String, String> brief =
        WorkerFixture.brief(ProviderSafety.PROVIDER_KEYED).leaseDuration(Duration.ofSeconds(10));
    UUID work = store.enqueue(brief);
    try (HikariDataSource pool = pool(5)) {
      Worker.Builder worker = store.builder(pool).register(Body.executor(brief, held.executors()));
      try (Worker host = worker.start()) {
        WorkerFixture.until(() -> held.running.getCount() == 0);
        String granted = store.dispatch(work, "lease_expires_at");
        List<Connection> taken = takeAll(pool);
        WorkerFixture.until(() -> !store.dispatch(work, "lease_expires_at").equals(granted));
        for (Connection each : taken) {
          each.close();
        }
        held.mayEnd.countDown();
        WorkerFixture.untilSucceeded(store, work);
        WorkerFixture.untilHealthy(host);
      }
    }
    assertThat(store.history(work)).isEqualTo("enqueued claimed succeeded");
  }

  @Test
  void poolThatIsTooSmall_isWarnedAbout() {
    try (CapturedLog log = CapturedLog.start();
        HikariDataSource small = pool(11);
        Worker host = runtime(small, 8).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      assertThat(log.text()).contains("has 11 connections at most").contains("allow 12");
    }
  }

  /** A worker with one data source keeps five: it would have run nothing, and been healthy. */
  @Test
  void poolThatLeavesNoConnectionForAnExecutor_isRefused() {
    try (HikariDataSource all = pool(5)) {
      Worker.Builder worker = runtime(all, 1).dispatcher(all);
      assertThatThrownBy(worker::start)
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR100")
          .hasMessageContaining("has 5 connections at most, and a worker keeps 5; allow 6");
    }
  }

  @Test
  void poolThatIsLargeEnough_isNotWarnedAbout() {
    try (CapturedLog log = CapturedLog.start();
        HikariDataSource enough = pool(12);
        Worker host = runtime(enough, 8).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
      assertThat(log.text()).doesNotContain("connections at most");
    }
  }

  /** The pool gives up soon, and a busy machine connects slowly. */
  private static Connection connect(HikariDataSource pool) throws SQLException {
    while (true) {
      try {
        return pool.getConnection();
      } catch (SQLTransientConnectionException e) {
        LockSupport.parkNanos(1_000_000);
      }
    }
  }

  private static List<Connection> takeAll(HikariDataSource pool) throws SQLException {
    List<Connection> taken = new ArrayList<>();
    while (true) {
      try {
        taken.add(pool.getConnection());
      } catch (SQLTransientConnectionException e) { // none is left
        return taken;
      }
    }
  }

  private Worker.Builder runtime(HikariDataSource pool, int concurrency) {
    return store
        .builder(pool)
        .concurrency(concurrency)
        .register(Body.executor(definition, WorkerFixture.succeeding()));
  }

  private HikariDataSource pool(int size) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(store.database.jdbcUrl());
    pool.setUsername(DurableDatabase.RUNTIME);
    pool.setPassword(DurableDatabase.PASSWORD);
    pool.setMaximumPoolSize(size);
    pool.setMinimumIdle(0);
    pool.setConnectionTimeout(250);
    return pool;
  }
}
