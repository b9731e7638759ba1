package shop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.worker.Worker;
import io.agroal.api.AgroalDataSource;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.test.junit.QuarkusTestProfile;
import io.quarkus.test.junit.TestProfile;
import jakarta.inject.Inject;
import jakarta.transaction.Status;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.exception.DataAccessException;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;

/** Tests that a worker's faults harm neither the pool of Quarkus nor its other borrowers. */
@QuarkusTest
@QuarkusTestResource(Database.class)
@TestProfile(QuarkusPoolTest.OwnApplication.class)
class QuarkusPoolTest {

  /** The pool's size, less the two connections that the worker holds. */
  private static final int FREE_CONNECTIONS = 6;

  private static final String OTHER_SESSIONS =
      " from pg_stat_activity where datname = current_database()"
          + " and backend_type = 'client backend' and pid <> pg_backend_pid()";

  /** Starts the application again, so that a damaged pool does not fail other tests. */
  public static class OwnApplication implements QuarkusTestProfile {
    @Override
    public Map<String, String> getConfigOverrides() {
      return Map.of("quarkus.datasource.jdbc.acquisition-timeout", "1m");
    }
  }

  @Inject Worker worker;
  @Inject ChargeCard executor;
  @Inject AgroalDataSource pool;
  @Inject TransactionManager manager;

  /** The SQLSTATEs of the unrelated queries that have failed. */
  private final List<String> failures = new CopyOnWriteArrayList<>();

  private DSLContext unpooled;
  private WorkQueue producer;

  @BeforeEach
  void fillThePool() throws SQLException {
    unpooled = DSL.using(Database.unpooled(), SQLDialect.POSTGRES);
    producer = WorkQueue.of(unpooled);
    assertRecovered();
  }

  @Test
  void terminatedSessions_loseNoConnection() throws SQLException {
    for (int restart = 0; restart < 3; restart++) {
      besideQueries(() -> {
        unpooled.fetch("select pg_terminate_backend(pid, 60000)" + OTHER_SESSIONS);
        charge();
      });
      queryOnEach(FREE_CONNECTIONS); // the pool notices a dead idle connection only at its next use

      assertThat(failures)
          .hasSizeLessThanOrEqualTo(FREE_CONNECTIONS)
          .allMatch(state -> state.matches("57P01|08..."));
      failures.clear();
      assertRecovered();
    }
  }

  @Test
  @DisabledIfEnvironmentVariable(
      named = "FENCE_TEST_JDBC_URL",
      matches = ".+",
      disabledReason = "reconfigures the server")
  void readOnlyServer_losesNoConnectionAndFailsNoQuery() throws SQLException {
    besideQueries(() -> {
      try {
        alterSystem("set default_transaction_read_only = on");
        until(() -> !worker.health().isHealthy());
      } finally {
        alterSystem("reset default_transaction_read_only");
      }
      until(() -> worker.health().isHealthy());
    });

    assertRecovered();
  }

  @Test
  void jtaTimeoutInAnAuthorization_failsNoQueryOfTheNextBorrower() throws SQLException {
    String id = UUID.randomUUID().toString();
    AtomicBoolean hasTimedOut = new AtomicBoolean();
    CompletableFuture<Boolean> decision = new CompletableFuture<>();
    executor.jtaTimeoutSeconds.put(id, 4);
    executor.handoffs.put(
        id,
        tx -> {
          until(() -> manager.getStatus() == Status.STATUS_ROLLEDBACK);
          hasTimedOut.set(true);
          return decision.join(); // ignores interrupts
        });
    producer.enqueueAndCommit(ChargeCard.CONTRACT.request(id, id));
    until(hasTimedOut::get);

    List<CompletableFuture<Void>> queries;
    try (Connection lockHolder = Database.unpooled().getConnection()) {
      DSL.using(lockHolder).fetch("select pg_advisory_lock(42)");
      queries =
          Stream.generate(() -> inBackground(() -> query("select pg_advisory_xact_lock(42)")))
              .limit(FREE_CONNECTIONS)
              .toList();
      until(() ->
          unpooled.fetch("select pid" + OTHER_SESSIONS + " and wait_event = 'advisory'").size()
              == FREE_CONNECTIONS);

      producer.cancel(ChargeCard.CONTRACT, id);
      until(executor.cancellations.get(id)::isCanceled);
      unpooled.fetch("select pg_sleep(7)"); // a canceled handoff is aborted after five seconds
    } finally {
      decision.complete(true);
    }

    queries.forEach(CompletableFuture::join);
    until(() -> stateOf(id).isTerminal());
    assertThat(executor.charged).doesNotContain(id);
    assertRecovered();
  }

  private void assertRecovered() throws SQLException {
    charge();
    until(() -> worker.health().isHealthy());
    queryOnEach(FREE_CONNECTIONS);
    assertThat(failures).isEmpty();
    until(() -> unpooled.fetch("select pid" + OTHER_SESSIONS).size() <= FREE_CONNECTIONS + 2);
  }

  private void charge() {
    String id = UUID.randomUUID().toString();
    producer.enqueueAndCommit(ChargeCard.CONTRACT.request(id, id));
    until(() -> stateOf(id) == WorkState.SUCCEEDED);
    until(() -> unpooled.fetch("select 1 from durable.completion_event").isEmpty());
    assertThat(executor.charged).containsOnlyOnce(id);
  }

  private WorkState stateOf(String id) {
    return producer.find(ChargeCard.CONTRACT, id).orElseThrow().state();
  }

  private void alterSystem(String change) {
    unpooled.execute("alter system " + change);
    unpooled.fetch("select pg_reload_conf()");
  }

  private void besideQueries(Runnable fault) {
    AtomicBoolean hasEnded = new AtomicBoolean();
    CompletableFuture<Void> queries =
        inBackground(() -> {
          do {
            // Reading a void column takes another query, whose SQLSTATE jOOQ would hide.
            query("select 1 from pg_sleep(0.05)");
          } while (!hasEnded.get());
        });
    try {
      fault.run();
    } finally {
      hasEnded.set(true);
      queries.join();
    }
  }

  /** Borrows that many connections at once. Throws if the pool has lost one. */
  private void queryOnEach(int count) throws SQLException {
    if (count > 0) {
      try (Connection connection = pool.getConnection()) {
        query(DSL.using(connection, SQLDialect.POSTGRES), "select 1");
        queryOnEach(count - 1);
      }
    }
  }

  private void query(String sql) {
    query(DSL.using(pool, SQLDialect.POSTGRES), sql);
  }

  private void query(DSLContext db, String sql) {
    try {
      db.fetch(sql);
    } catch (DataAccessException e) {
      failures.add(e.sqlState());
    }
  }

  private static CompletableFuture<Void> inBackground(Runnable task) {
    return CompletableFuture.runAsync(task, command -> new Thread(command).start());
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(5)).until(condition);
  }
}
