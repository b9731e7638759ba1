package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a long transaction that has locked the row which one tenant's authorizations read. */
class BlockedAuthorizationTest {

  private final Store store =
      new Store(
          """
          CREATE TABLE merchant (id text PRIMARY KEY);
          INSERT INTO merchant VALUES ('locked'), ('free');
          GRANT ALL ON merchant TO PUBLIC
          """);
  private final HikariDataSource pool = new HikariDataSource();
  private final WorkContract<String, String> payout = manual();
  private final WorkContract<String, String> refund = manual();
  private final List<String> sent = new CopyOnWriteArrayList<>();
  private CallerSession longImport;

  @BeforeEach
  void lockTheMerchant() throws SQLException {
    pool.setDataSource(store.database.runtime());
    pool.setMaximumPoolSize(10);
    // No handoff times out, so the other jobs can finish only if the worker makes way for them.
    pool.setConnectionInitSql("SET lock_timeout = '1h'; SET statement_timeout = '2h'");
    longImport = CallerSession.open(store.database.superuser());
    longImport.execute("UPDATE merchant SET id = id WHERE id = 'locked'");
  }

  @AfterEach
  void close() throws SQLException {
    try (store;
        pool) {
      longImport.close();
    }
  }

  @ParameterizedTest
  @CsvSource({"1, false", "1, true", "4, false"})
  @Tag("slow")
  void otherJobs_areSentWhileTheLockIsHeld(int blockedScopes, boolean inTheSameScope)
      throws SQLException {
    for (int i = 0; i < blockedScopes; i++) {
      enqueue(payout, "a" + i, "locked", 500 / blockedScopes);
    }
    try (Worker worker = worker().start()) {
      Waits.untilWaiting(store.database, 3);
      enqueue(inTheSameScope ? refund : payout, inTheSameScope ? "a0" : "b", "free", 200);

      WorkerFixture.until(() -> sent.size() == 200);

      WorkerFixture.until(() -> !withCode("handoff_blocked").isEmpty());
      longImport.commit();
      WorkerFixture.until(() -> sent.size() == 700);
      assertThat(WorkerFixture.closesCleanly(worker)).isTrue();
    }
    assertThat(sent).doesNotHaveDuplicates();
    assertThat(store.operator().list(WorkFilter.all(), 700)).allMatch(job -> job.attempt() == 1);
  }

  @Test
  @Tag("slow")
  void runOnce_alsoMakesWay() throws Exception {
    enqueue(payout, "a", "locked", 50);
    var run = Background.start(() -> worker().runOnce(1_000, WorkerFixture.TIMEOUT));
    WorkerFixture.until(() -> !withCode("handoff_blocked").isEmpty());
    enqueue(payout, "b", "free", 20);

    WorkerFixture.until(() -> sent.size() == 20);

    longImport.commit();
    assertThat(run.result().stoppedBy()).isEmpty();
  }

  @Test
  void lockTimeout_hasItsOwnCode() {
    pool.setConnectionInitSql("SET lock_timeout = '10ms'");
    enqueue(payout, "a", "locked", 1);

    worker().runOnce(1, WorkerFixture.TIMEOUT);

    assertThat(withCode("handoff_lock_timeout")).hasSize(1);
  }

  private static WorkContract<String, String> manual() {
    return Store.testContract(ProviderSafety.MANUAL_RESOLUTION);
  }

  private List<WorkView> withCode(String code) {
    return store.operator().list(WorkFilter.all().code(code), 1_000);
  }

  private void enqueue(
      WorkContract<String, String> contract, String scope, String merchant, int jobs) {
    store
        .queue()
        .scope(scope)
        .enqueueAllAndCommit(
            IntStream.range(0, jobs)
                .mapToObj(i -> contract.request(scope + merchant + i, merchant))
                .toList());
  }

  private Worker.Builder worker() {
    return store.builder(pool).register(definition(payout)).register(definition(refund));
  }

  private WorkDefinition<String, String> definition(WorkContract<String, String> contract) {
    return WorkDefinition.of(contract)
        .authorize(
            (tx, work) ->
                tx.fetch("SELECT id FROM merchant WHERE id = ? FOR SHARE", work.payload())
                    .isNotEmpty())
        .send(
            work -> {
              sent.add(work.key());
              return WorkExit.succeeded("paid");
            });
  }
}
