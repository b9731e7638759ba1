package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.AUDIT;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.sending;
import static dev.handofffence.flow.FlowFixture.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.testing.Seed;
import dev.handofffence.testing.history.HistoryChecker;
import dev.handofffence.worker.Worker;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Tests that pauses, concurrency limits and rate limits are enforced across three worker processes,
 * even if processes are killed at random. The limits apply both per provider and per scope.
 */
@Tag("nightly")
@ExtendWith(Seed.class)
class ClusterLimitsTest {

  @AutoClose private final FlowFixture flow = FlowFixture.withRunningClock();

  private static final Duration PERIOD = Duration.ofMillis(500);
  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24))
          .leaseDuration(Duration.ofSeconds(2))
          .provider(
              Provider.named("stripe")
                  .limit(Limit.concurrency(4).andRate(40, PERIOD))
                  .limitPerScope(Limit.concurrency(2).andRate(20, PERIOD)));

  /** The period of the mail provider's rate limit, in days. */
  private static final int DAYS = 24;

  /** The number of calls that the mail provider allows in that period. */
  private static final int RATE = 300;

  private static final WorkContract<String, String> INVOICE =
      WorkContract.of("invoice", String.class, String.class, ProviderSafety.PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24))
          .leaseDuration(Duration.ofMinutes(5))
          .provider(
              Provider.named("mail")
                  .limit(Limit.concurrency(4).andRate(RATE, Duration.ofDays(DAYS))));

  /**
   * A worker process. The provider calls of its {@code CHARGE} jobs return immediately during even
   * seconds and take 100 ms during odd seconds. Fast calls reach the rate limits, and slow calls
   * reach the concurrency limits.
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
      Worker.builder(WorkQueue.of(DSL.using(pool, SQLDialect.POSTGRES)))
          .dispatcher(dispatcher)
          .name("node-" + ProcessHandle.current().pid())
          .register(
              sending(
                  INVOICE,
                  work -> {
                    DSL.using(pool, SQLDialect.POSTGRES)
                        .execute("INSERT INTO public.ledger VALUES (?)", work.scope());
                    return OK;
                  }))
          .register(
              sending(
                  CHARGE,
                  work -> {
                    LockSupport.parkNanos(Instant.now().getEpochSecond() % 2 * 100_000_000);
                    return OK;
                  }))
          .start();
      ChildJvm.print("node-" + ProcessHandle.current().pid());
      new CountDownLatch(1).await();
    }
  }

  @Test
  void killedWorkers_neverExceedALimit() throws Exception {
    Random random = new Random(Seed.value());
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
      flow.operator.flow().pause(FlowTarget.ofProvider("stripe"), AUDIT);
      int granted = count("count(*) FROM durable.permit");
      until(() -> flow.provider("stripe").get(0).running() == 0);
      assertThat(count("count(*) FROM durable.permit")).isEqualTo(granted);
    } finally {
      nodes.forEach(ChildJvm::kill);
    }

    assertThat(
            flow.store.database.queryValue(
                "SELECT concat_ws(' ', concurrency, rate, period, scope_concurrency, scope_rate, scope_period) FROM durable.provider JOIN durable.provider_contract USING (provider) WHERE provider = 'stripe'"))
        .isEqualTo("4 40 00:00:00.5 2 20 00:00:00.5");
    assertThat(HistoryChecker.check(flow.store.database.superuser())).isEmpty();
  }

  /**
   * The test simulates each day by advancing the database's clock, so the result does not depend on
   * the machine's speed.
   */
  @Test
  void killedWorkers_useNinetyPercentOfTheAllowance_inEqualShares() throws Exception {
    flow.store.database.execute(
        "CREATE TABLE public.ledger (scope text); GRANT INSERT ON public.ledger TO PUBLIC");
    Random random = new Random(Seed.value());
    List<Integer> killDays = List.of(1 + random.nextInt(8), 9 + random.nextInt(8));
    Map<String, ChildJvm> nodes = new HashMap<>();
    try {
      List.of(start(), start(), start()).forEach(node -> nodes.put(node.next(), node));
      until(() ->
          count("count(idle_until) FROM durable.worker") == 3 && !flow.provider("mail").isEmpty());
      WorkRows.of(flow.store.database, INVOICE).inScopes("'s' || n % 3").write(3 * RATE);
      awaitEmptyBucket();
      for (int day = 1; day < DAYS; day++) {
        if (killDays.contains(day)) {
          advanceDayAndKillWorker(nodes);
        } else {
          flow.advance(FlowFixture.DAY);
        }
        awaitEmptyBucket();
      }
    } finally {
      nodes.values().forEach(ChildJvm::kill);
    }

    int calls = count("count(*) FROM public.ledger");
    assertThat(calls).isBetween(RATE * 9 / 10, RATE);
    for (String scope : List.of("s0", "s1", "s2")) {
      assertThat(count("count(*) FROM public.ledger WHERE scope = '" + scope + "'"))
          .isCloseTo(calls / 3, withinPercentage(10));
    }
    assertThat(HistoryChecker.check(flow.store.database.superuser())).isEmpty();
    // To prove that the workers reached the concurrency limit, lower the limit by one. The history
    // checker must then report a violation.
    flow.store.database.execute("UPDATE durable.provider SET concurrency = concurrency - 1");
    assertThat(HistoryChecker.check(flow.store.database.superuser()))
        .as("every slot was used")
        .isNotEmpty();
  }

  /**
   * Blocks provider calls and simulates the passage of a day. Then kills a worker that holds a
   * lease and starts a replacement. Unblocks the calls once the live workers have reached the
   * concurrency limit again.
   */
  private void advanceDayAndKillWorker(Map<String, ChildJvm> nodes) throws SQLException {
    String leases = " FROM durable.dispatch JOIN durable.worker ON worker_id = lease_owner";
    try (CallerSession provider = CallerSession.open(flow.store.database.superuser())) {
      provider.execute("LOCK public.ledger");
      flow.advance(FlowFixture.DAY);
      until(() -> count("count(*)" + leases) == 4);
      String victim = flow.store.database.queryValue("SELECT display_name" + leases);
      Objects.requireNonNull(nodes.remove(victim)).kill();
      flow.store.database.execute(
          "UPDATE durable.dispatch SET lease_expires_at = now() FROM durable.worker WHERE worker_id = lease_owner AND display_name = '%s'"
              .formatted(victim));
      ChildJvm replacement = start();
      nodes.put(replacement.next(), replacement);
      until(() -> count("count(*)" + leases + " WHERE display_name <> '" + victim + "'") == 4);
      provider.commit();
    }
  }

  /** Waits until the rate limit's token bucket is empty and no job is running. */
  private void awaitEmptyBucket() {
    until(() ->
        count("count(*) FROM durable.list_providers() WHERE reason = 'rate_limit'") == 1
            && count("count(lease_owner) FROM durable.dispatch") == 0);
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
