package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.AUDIT;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.sending;
import static dev.handofffence.flow.FlowFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.testing.history.FlowHistory;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.postgresql.ds.PGSimpleDataSource;

/** All four limits and a pause, with three worker processes that are killed at random. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClusterLimitsTest {

  @AutoClose private final FlowFixture flow = new FlowFixture();

  private static final Duration PERIOD = Duration.ofMillis(500);
  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.PROVIDER_KEYED)
          .leaseDuration(Duration.ofSeconds(2))
          .provider(
              Provider.named("stripe")
                  .limit(Limit.concurrency(4).andRate(40, PERIOD))
                  .limitPerScope(Limit.concurrency(2).andRate(20, PERIOD)));

  /**
   * A worker process. Its provider alternates between fast and slow, so that each limit is reached.
   */
  static final class Node {

    private Node() {}

    public static void main(String[] arguments) throws InterruptedException {
      ChildJvm.exitWithParent(() -> {});
      HikariDataSource pool = new HikariDataSource();
      pool.setJdbcUrl(arguments[0]);
      pool.setUsername(DurableDatabase.RUNTIME);
      pool.setPassword(DurableDatabase.PASSWORD);
      PGSimpleDataSource dispatcher = new PGSimpleDataSource();
      dispatcher.setUrl(arguments[0]);
      dispatcher.setUser(DurableDatabase.DISPATCHER);
      dispatcher.setPassword(DurableDatabase.PASSWORD);
      Worker.builder(WorkQueue.of(pool))
          .dispatcher(dispatcher)
          .register(
              sending(
                  CHARGE,
                  work -> {
                    LockSupport.parkNanos(Instant.now().getEpochSecond() % 2 * 100_000_000);
                    return OK;
                  }))
          .start();
      new CountDownLatch(1).await();
    }
  }

  @Test
  void killedWorkers_neverExceedALimit() throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    List<ChildJvm> nodes = new ArrayList<>();
    try {
      for (int i = 0; i < 3; i++) {
        nodes.add(start());
      }
      until(() -> count("count(*) FROM durable.worker") == 3);
      flow.enqueue(CHARGE, 50, "alone");
      until(() -> count("count(*) FROM durable.dispatch") == 0);
      WorkRows.of(flow.store.database, CHARGE).inScopes("'s' || n % 4").write(2_000);
      for (int kill = 0; kill < 3; kill++) {
        awaitPermits(80 + random.nextInt(20));
        nodes.remove(random.nextInt(3)).kill();
        nodes.add(start());
      }
      awaitPermits(80);
      flow.operator.pause(FlowTarget.ofProvider("stripe"), AUDIT);
      int granted = count("count(*) FROM durable.permit");
      until(() -> flow.provider("stripe").get(0).running() == 0);
      assertThat(count("count(*) FROM durable.permit")).isEqualTo(granted);
    } finally {
      nodes.forEach(ChildJvm::kill);
    }

    FlowHistory all = new FlowHistory(flow.store.database.superuser(), false);
    FlowHistory scope = new FlowHistory(flow.store.database.superuser(), true);
    String shares =
        "(SELECT count(*) AS n FROM durable.permit WHERE scope_key <> durable.scope_key('alone') GROUP BY scope_key) s";
    System.out.printf(
        "seed %d: concurrency %d and %d, rate %d and %d, shares %s%n",
        seed,
        all.maxConcurrency(),
        scope.maxConcurrency(),
        all.maxPermitsPer(PERIOD),
        scope.maxPermitsPer(PERIOD),
        flow.store.database.queryValue("SELECT array_agg(n) FROM " + shares));
    assertThat(all.maxConcurrency()).isBetween(1, 4);
    assertThat(scope.maxConcurrency()).isBetween(1, 2);
    assertThat(all.maxPermitsPer(PERIOD)).isBetween(1, 40);
    assertThat(scope.maxPermitsPer(PERIOD)).isBetween(1, 20);
  }

  private ChildJvm start() {
    return ChildJvm.start(Node.class, flow.store.database.jdbcUrl());
  }

  private void awaitPermits(int more) {
    int target = count("count(*) FROM durable.permit") + more;
    until(() -> count("count(*) FROM durable.permit") >= target);
  }

  private int count(String query) {
    return Integer.parseInt(flow.store.database.queryValue("SELECT " + query));
  }
}
