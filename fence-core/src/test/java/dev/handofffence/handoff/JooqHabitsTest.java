package dev.handofffence.handoff;

import static dev.handofffence.CancellationToken.none;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.HandoffResult;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.JooqHabit;
import dev.handofffence.fixture.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jooq.Configuration;
import org.jooq.DSLContext;
import org.jooq.ExecuteListener;
import org.jooq.SQLDialect;
import org.jooq.TransactionalRunnable;
import org.jooq.impl.DSL;
import org.jooq.impl.ThreadLocalTransactionProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls the fence under the settings, listeners and transaction styles of jOOQ. */
class JooqHabitsTest extends SpecificationFixture {

  @ParameterizedTest
  @EnumSource
  void configuration_changesNoDecision(JooqHabit habit) {
    assertDeniesApprovesAndEnqueues(habit.applyTo(db().configuration()).dsl());
  }

  @ParameterizedTest
  @EnumSource
  void configurationWithAListener_changesNoDecision(JooqHabit habit) {
    assertDeniesApprovesAndEnqueues(
        habit
            .applyTo(db().configuration())
            .deriveAppending(ExecuteListener.onExecuteStart(run -> {}))
            .dsl());
  }

  @Test
  void threadLocalTransactions_changeNoDecision() {
    Configuration plain = db().configuration();

    assertDeniesApprovesAndEnqueues(
        plain.derive(new ThreadLocalTransactionProvider(plain.connectionProvider())).dsl());
  }

  @Test
  void listener_seesTwoScripts() {
    AtomicInteger scripts = new AtomicInteger();

    decide(
        db().configuration()
            .derive(ExecuteListener.onExecuteStart(run -> scripts.incrementAndGet()))
            .dsl(),
        (tx, token) -> true);

    assertThat(scripts).hasValue(2);
  }

  @Test
  void handoffInANestedTransaction_commits() {
    HandoffResult result =
        db().transactionResult(outer -> decide(outer.dsl(), (tx, token) -> record(tx)));

    work.fence().requireCommitted(result);
    assertThat(payouts()).isOne();
  }

  @Test
  void handoffInANestedTransactionThatRollsBack_isNotCommitted() {
    List<HandoffResult> results = new ArrayList<>();
    TransactionalRunnable failing =
        tx -> {
          results.add(executeIn(tx).orElseThrow());
          throw new ArithmeticException();
        };

    db().transaction(outer ->
        assertThatThrownBy(() -> outer.dsl().transaction(failing))
            .isInstanceOf(ArithmeticException.class));

    assertThatThrownBy(() -> work.fence().requireCommitted(results.get(0)))
        .isInstanceOf(HandoffNotCommittedException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nestedTransactionsInTheCallback_followItsAnswer(boolean answer) {
    assertDecides(
        answer,
        db(),
        (tx, token) -> {
          assertSqlState(
              "22012", () -> tx.dsl().transaction(nested -> nested.dsl().execute("SELECT 1/0")));
          return tx.dsl().transactionResult(nested -> record(nested)) && answer;
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void batchInTheCallback_followsItsAnswer(boolean answer) {
    assertDecides(
        answer,
        db(),
        (tx, token) -> {
          tx.dsl().batched(this::record);
          return answer;
        });
  }

  @Test
  void batchAroundTheFence_commitsTheCallbacksWrites() {
    HandoffCallback<RuntimeException> callback =
        (tx, token) -> {
          record(tx); // a batched insert has no row count
          return true;
        };

    var result =
        db().transactionResult(tx ->
            tx.dsl().batchedResult(batch -> work.fence().execute(batch, callback, none())));

    assertThat(isPrepared(result)).isTrue();
    assertThat(payouts()).isOne();
  }

  @Test
  void batchAroundAnEnqueue_storesTheJob() {
    assertEnqueues(enqueue -> db().transaction(tx -> tx.dsl().batched(enqueue::run)));
  }

  /** The fixture's fence carries the job to jOOQ's thread. */
  @Test
  void asynchronousTransaction_preparesACarriedJob() {
    assertThat(
            isPrepared(db().transactionResultAsync(this::executeIn).toCompletableFuture().join()))
        .isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "SELECT 1,                          SET LOCAL, true",
    "SELECT 1,                          SET,       true",
    "SELECT 1,                          SET,       false",
    "SET LOCAL search_path = elsewhere, SET LOCAL, true",
    "SET LOCAL search_path = elsewhere, SET LOCAL, false"
  })
  void searchPathOfTheCallback_isRestored(String before, String command, boolean answer)
      throws Exception {
    String sessionPath = caller.queryValue("SHOW search_path");
    caller.execute(before);

    var result =
        execute((tx, token) -> {
          tx.dsl().execute(command + " search_path = app");
          return record(tx) && answer;
        });

    assertThat(isPrepared(result)).isEqualTo(answer);
    assertCommitStores(answer ? 1 : 0);
    assertThat(caller.queryValue("SHOW search_path")).isEqualTo(sessionPath);
  }

  private DSLContext db() {
    return DSL.using(database.pool(DurableDatabase.RUNTIME), SQLDialect.POSTGRES);
  }

  private HandoffResult decide(DSLContext db, HandoffCallback<RuntimeException> callback) {
    return db.transactionResult(tx -> work.fence().execute(tx, callback, none())).orElseThrow();
  }

  private void assertDecides(
      boolean answer, DSLContext db, HandoffCallback<RuntimeException> callback) {
    HandoffResult result = decide(db, callback);
    assertThat(result.handoffPrepared()).isEqualTo(answer);
    assertThat(payouts()).isEqualTo(answer ? 1 : 0);
    if (answer) {
      work.fence().requireCommitted(result);
    }
  }

  private void assertDeniesApprovesAndEnqueues(DSLContext db) {
    assertDecides(false, db, (tx, token) -> !record(tx));
    assertDecides(true, db, (tx, token) -> record(tx));
    assertEnqueues(db::transaction);
  }

  private void assertEnqueues(Consumer<TransactionalRunnable> transaction) {
    WorkQueue queue = WorkQueue.of(db());
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    transaction.accept(tx -> queue.in(tx).enqueue(contract.request("next", "a note")));
    assertThat(queue.find(contract, "next")).isPresent();
  }
}
