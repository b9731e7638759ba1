package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.FenceException;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.CapturedLog;
import dev.handofffence.fixture.CountingConnections;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/** Tests that a worker leaves connections to the application, whatever wraps the pool. */
@Timeout(300)
class WrappedPoolTest {

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract = WorkerFixture.keyed();

  enum Wrapper {
    LAZY,
    NESTED_PROXIES,
    /** Does not implement {@code unwrap}. */
    OPAQUE;

    DataSource around(DataSource pool) {
      return switch (this) {
        case LAZY -> new LazyConnectionDataSourceProxy(pool);
        case NESTED_PROXIES -> proxy(new DelegatingDataSource(proxy(pool)));
        case OPAQUE -> new CountingConnections(pool);
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  void blockedHandoffs_leaveHalfOfThePoolToTheApplication(Wrapper wrapper) throws Exception {
    List<UUID> jobs = Stream.generate(() -> store.enqueue(contract)).limit(12).toList();
    Body<String, String> blocked =
        work ->
            work.handOff(tx -> tx.fetch("SELECT pg_advisory_xact_lock_shared(42)").isNotEmpty())
                .thenSend(key -> "sent");
    try (HikariDataSource pool = pool(10);
        CallerSession lockHolder = CallerSession.open(store.database.superuser())) {
      lockHolder.execute("SELECT pg_advisory_xact_lock(42)");
      try (Worker worker =
          store
              .builder(wrapper.around(pool))
              .register(new Application.Executor<>(contract, blocked))
              .start()) {
        assertThat(worker.health().concurrency()).isEqualTo(3);
        Waits.untilWaiting(store.database, 3);

        List<Connection> requests = new ArrayList<>();
        while (requests.size() < 5) {
          requests.add(pool.getConnection());
        }
        for (Connection request : requests) {
          request.close();
        }

        lockHolder.commit();
        jobs.forEach(job -> WorkerFixture.untilSucceeded(store, job));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(mode = Mode.EXCLUDE, names = "OPAQUE")
  void poolOfTwo_isRefused(Wrapper wrapper) {
    try (HikariDataSource pool = pool(2)) {
      assertThatThrownBy(newWorker(wrapper.around(pool))::start)
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("pool size is 2");
    }
  }

  @Test
  void unknownSize_isReportedUntilItIsDeclared() {
    try (HikariDataSource pool = pool(6)) {
      Worker.Builder builder = newWorker(Wrapper.OPAQUE.around(pool));
      try (CapturedLog log = CapturedLog.start()) {
        builder.start().close();
        assertThat(log.text()).contains("CountingConnections is unknown", "connectionPoolSize");
      }
      try (CapturedLog log = CapturedLog.start();
          Worker worker = builder.connectionPoolSize(6).start()) {
        assertThat(worker.health().concurrency()).isEqualTo(2);
        assertThat(log.text()).doesNotContain("is unknown");
      }
      assertThatThrownBy(builder.connectionPoolSize(3)::start).hasMessageContaining("size is 3");
    }
  }

  @Test
  void proxy_seesHandoffsButNoPollsOrHeartbeats() {
    CountingConnections traced = new CountingConnections(store.runtime());
    Body<String, String> send = work -> work.handOff(tx -> true).thenSend(key -> "sent");
    Worker.Builder builder =
        store.builder(traced).register(new Application.Executor<>(contract, send));
    try (Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilHealthy(worker);
      String heartbeat = "SELECT heartbeat_at FROM durable.worker";
      String first = store.database.queryValue(heartbeat);
      WorkerFixture.until(() -> !store.database.queryValue(heartbeat).equals(first));
      assertThat(traced.roundTrips()).isZero();

      WorkerFixture.untilSucceeded(store, store.enqueue(contract));
      assertThat(traced.roundTrips()).isPositive();
    }
  }

  private Worker.Builder newWorker(DataSource source) {
    return store.builder(source).register(Body.executor(contract, WorkerFixture.succeeding()));
  }

  private HikariDataSource pool(int size) {
    HikariDataSource pool = new HikariDataSource();
    pool.setDataSource(store.database.runtime());
    pool.setMaximumPoolSize(size);
    pool.setMinimumIdle(0);
    pool.setConnectionTimeout(WorkerFixture.TIMEOUT.toMillis());
    return pool;
  }

  private static DataSource proxy(DataSource target) {
    return (DataSource)
        Proxy.newProxyInstance(
            DataSource.class.getClassLoader(),
            new Class<?>[] {DataSource.class},
            (proxy, method, arguments) -> {
              try {
                return method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}
