package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.assertDone;
import static dev.handofffence.fixture.OneDecision.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.PermittedWork;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.operator.Cancellation;
import dev.handofffence.operator.OperatorFixture.At;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Cancelling at every state, by an operator and by the application. */
class CancelTest {

  private static OperatorFixture scene;

  private final String scope = Store.newScope();

  @BeforeAll
  static void open() {
    scene = new OperatorFixture();
  }

  @AfterAll
  static void close() {
    scene.close();
  }

  @ParameterizedTest
  @CsvSource({
    "READY, PROVIDER_KEYED, canceled, cancel:canceled canceled:cancel",
    "READY_IN_DOUBT, PROVIDER_KEYED, suspended/ambiguous_outcome, cancel:ambiguous_outcome",
    "LEASED, MANUAL_RESOLUTION, leased, cancel:leased",
    "LEASED_IN_DOUBT, IDEMPOTENT, leased, cancel:leased",
    "SUSPENDED_AMBIGUOUS, RECONCILE_BEFORE_RETRY, suspended/reconciliation_required, cancel:reconciliation_required",
    "SUSPENDED_AMBIGUOUS, MANUAL_RESOLUTION, suspended/manual_resolution, cancel:manual_resolution",
    "SUSPENDED_FOR_CONTRACT, PROVIDER_KEYED, canceled, cancel:canceled canceled:cancel",
  })
  void cancel_endsWhatCannotHaveHadAnEffectAndRequestsTheRest(
      At at, ProviderSafety safety, String state, String history) {
    UUID work = scene.workAt(at, scope, safety);
    boolean isCanceled = state.equals("canceled");
    long revision = scene.revision(scope, work);

    assertDone(scene.cancel(scope, work));

    assertThat(scene.revision(scope, work)).isEqualTo(revision + 1);
    assertThat(scene.store.state(work)).isEqualTo(state);
    assertThat(scene.store.isDispatched(work)).isEqualTo(!isCanceled);
    assertThat(scene.store.isCancelRequested(work)).isEqualTo(!isCanceled);
    assertThat(scene.store.history(work)).endsWith(history);
    assertThat(scene.find(scope, work).orElseThrow().history())
        .filteredOn(entry -> entry.event().equals("cancel"))
        .hasSize(1)
        .allSatisfy(entry -> assertThat(entry.actor()).contains("olga"))
        .allSatisfy(entry -> assertThat(entry.reason()).contains("ticket 7"));
  }

  @ParameterizedTest
  @EnumSource(names = {"SUCCEEDED", "FAILED", "CANCELED"})
  void cancel_leavesWhatHasEnded(At at) {
    UUID work = scene.workAt(at, scope, ProviderSafety.PROVIDER_KEYED);
    String before = scene.store.everythingOf(work);

    assertRefused(scene.cancel(scope, work), Problem.WORK_TERMINAL);

    assertThat(scene.store.everythingOf(work)).isEqualTo(before);
  }

  @Test
  void leasedWork_endsAsCanceledWhenNothingWasSent() {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    Claim claim = scene.lease(scope, work);
    assertDone(scene.cancel(scope, work));

    assertThat(scene.end(claim, Exit.RETRY)).isEqualTo(NextState.CANCELED);

    assertThat(scene.store.state(work)).isEqualTo("canceled");
  }

  @Test
  void unknownWorkAndScope_areTold() {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);

    assertThat(scene.cancel(Store.newScope(), work)).hasToString("0 changed");
    assertThat(scene.cancel(scope, UUID.randomUUID())).hasToString("0 changed");
    assertThat(cancellation().cancel(Store.newScope(), work)).hasToString("0 changed");
    assertThat(scene.store.state(work)).isEqualTo("ready");
  }

  @Test
  void runningExecutor_seesItsTokenFireAndNothingIsRetried() throws Exception {
    WorkContract<String, String> definition =
        WorkContract.of(
                "notes.slow",
                PayloadCodecs.text(),
                PayloadCodecs.text(),
                ProviderSafety.PROVIDER_KEYED)
            .retryPolicy(Store.MUCH_LATER)
            .timeout(Duration.ofMinutes(1))
            .leaseDuration(Duration.ofSeconds(10));
    CountDownLatch running = new CountDownLatch(1);
    CountDownLatch fired = new CountDownLatch(1);
    Worker.Builder worker =
        scene.store.worker(
            definition,
            work -> {
              var unused = work.cancellation().onCancel(fired::countDown);
              running.countDown();
              fired.await(300, TimeUnit.SECONDS);
              return WorkExit.retryBeforeEffect("canceled");
            });
    UUID work = scene.store.write(scope, definition);
    CompletableFuture<?> pass = Background.run(() -> worker.runOnce(1, Duration.ofMinutes(5)));
    running.await();

    assertDone(cancellation().cancel(scope, work));

    pass.get(300, TimeUnit.SECONDS);
    assertThat(fired.getCount()).isZero();
    assertThat(scene.store.state(work)).isEqualTo("canceled");
    assertThat(scene.store.permits(work)).isEqualTo("no_effect");
  }

  @Test
  void cancel_waitsForAnOpenHandoff() throws Exception {
    PermittedWork permitted = PermittedWork.create(scene.store.database);
    try (CallerSession application = CallerSession.open(scene.store.database)) {
      permitted.run(
          fence ->
              fence.execute(
                  application.connection(),
                  (Connection transaction, dev.handofffence.CancellationToken token) -> true,
                  dev.handofffence.CancellationToken.none()));
      CompletableFuture<CommandResult> cancel =
          Background.supply(() -> scene.cancel(permitted.scopeId(), permitted.id()));

      Waits.untilBlockedBy(scene.store.database, application.backend());
      assertThat(cancel).isNotDone();
      application.commit();

      assertDone(cancel.get(300, TimeUnit.SECONDS));
      assertThat(scene.store.state(permitted.id())).isEqualTo("leased");
      assertThat(scene.store.isCancelRequested(permitted.id())).isTrue();
    }
  }

  @Test
  void callersTransaction_decidesAboutTheCancellation() throws SQLException {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession application = CallerSession.open(scene.store.database)) {
      application.execute("SELECT set_config('durable.scopes', '{7}', true)");
      assertDone(cancellation().cancel(application.connection(), scope, work));

      assertThat(application.scopes()).isEqualTo("{7}");
      assertThat(scene.store.state(work)).isEqualTo("ready");
      application.connection().rollback();
      assertThat(scene.store.state(work)).isEqualTo("ready");

      assertDone(cancellation().cancel(application.connection(), scope, work));
      application.commit();
      assertThat(scene.store.state(work)).isEqualTo("canceled");
    }
  }

  @Test
  void callersJooqTransaction_decidesAboutTheCancellation() throws SQLException {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession application = CallerSession.open(scene.store.database)) {
      DSLContext transaction = DSL.using(application.connection(), SQLDialect.POSTGRES);

      WorkQueue queue = scene.store.queue().scope(scope).in(transaction.configuration());
      var contract = OperatorFixture.definition(ProviderSafety.PROVIDER_KEYED, Store.MUCH_LATER);

      assertThat(queue.cancel(contract, work.toString()).orElseThrow().state())
          .isEqualTo(WorkState.CANCELED);

      assertThat(scene.store.state(work)).isEqualTo("ready");
      application.commit();
      assertThat(scene.store.state(work)).isEqualTo("canceled");
    }
  }

  @Test
  void readOnlyTransaction_isRefusedAndUsable() throws SQLException {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession application = CallerSession.open(scene.store.database)) {
      application.execute("SET TRANSACTION READ ONLY");

      assertThatThrownBy(() -> cancellation().cancel(application.connection(), scope, work))
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR101")
          .hasMessageContaining("read-only");
      assertThat(application.queryValue("SELECT 1")).isEqualTo("1");
    }
  }

  @Test
  void refusal_leavesTheCallersTransactionUsableAndUnlocked() throws SQLException {
    UUID work = scene.workAt(At.SUCCEEDED, scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession application = CallerSession.open(scene.store.database)) {
      application.execute("CREATE TEMP TABLE before AS SELECT 1 AS x");

      assertRefused(
          cancellation().cancel(application.connection(), scope, work), Problem.WORK_TERMINAL);

      assertThat(application.queryValue("SELECT x FROM before")).isEqualTo("1");
      assertThat(application.scopes()).isEmpty();
      assertThat(
              scene.store.database.queryValue(
                  "SELECT work_id FROM durable.work WHERE work_id = '%s' FOR UPDATE NOWAIT"
                      .formatted(work)))
          .isEqualTo(work.toString());
    }
  }

  @Test
  void workThatStaysLocked_isRefusedAndTheTransactionUsable() throws SQLException {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession holder = CallerSession.open(scene.store.database);
        CallerSession application = CallerSession.open(scene.store.database)) {
      holder.execute(OperatorFixture.show(scope));
      holder.execute("SELECT 1 FROM durable.work WHERE work_id = '" + work + "' FOR NO KEY UPDATE");
      application.execute("SET LOCAL lock_timeout = '100ms'");

      assertThatThrownBy(() -> cancellation().cancel(application.connection(), scope, work))
          .isInstanceOfSatisfying(
              FenceException.class,
              e -> assertThat(e.problem()).isEqualTo(Problem.COMMAND_IN_PROGRESS));

      assertThat(application.queryValue("SELECT 1")).isEqualTo("1");
      assertThat(application.queryValue("SHOW lock_timeout")).isEqualTo("100ms");
    }
  }

  @Test
  void unusableTransaction_isRefused() throws SQLException {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (Connection autocommit = scene.store.database.runtime().getConnection()) {
      assertThatThrownBy(() -> cancellation().cancel(autocommit, scope, work))
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR101");
      autocommit.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      autocommit.setAutoCommit(false);
      assertThatThrownBy(() -> cancellation().cancel(autocommit, scope, work))
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR101")
          .hasMessageContaining("repeatable read");
      autocommit.rollback();
    }
  }

  private static Cancellation cancellation() {
    return scene.store.cancellation();
  }
}
