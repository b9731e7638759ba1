package dev.handofffence.operator;

import static dev.handofffence.fixture.OperatorCommands.assertChangedOne;
import static dev.handofffence.fixture.OperatorCommands.assertRefused;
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
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.OperatorFixture.Stage;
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

/** Tests how an operator or the application cancels a job in each state. */
class CancelTest {

  private static final WorkContract<String, String> KEYED =
      OperatorFixture.testContract(ProviderSafety.PROVIDER_KEYED, Store.LONG_BACKOFF);

  private static OperatorFixture fixture;

  private final String scope = Store.newScope();

  @BeforeAll
  static void open() {
    fixture = new OperatorFixture();
  }

  @AfterAll
  static void close() {
    fixture.close();
  }

  /**
   * The expected state has the form {@code state}, or {@code state/suspend_reason} for a suspended
   * job. The expected history lists the job's last entries as {@code event:code}.
   */
  @ParameterizedTest
  @CsvSource({
    "READY, PROVIDER_KEYED, canceled, cancel:canceled canceled:cancel",
    "READY_AMBIGUOUS, PROVIDER_KEYED, suspended/ambiguous_outcome, cancel:ambiguous_outcome",
    "LEASED, MANUAL_RESOLUTION, leased, cancel:leased",
    "LEASED_AMBIGUOUS, IDEMPOTENT, leased, cancel:leased",
    "SUSPENDED_AMBIGUOUS, RECONCILE_BEFORE_RETRY, suspended/reconciliation_required, cancel:reconciliation_required",
    "SUSPENDED_AMBIGUOUS, MANUAL_RESOLUTION, suspended/manual_resolution, cancel:manual_resolution",
    "UNDECODABLE, PROVIDER_KEYED, canceled, cancel:canceled canceled:cancel",
  })
  void cancel_isImmediateUnlessAnEffectIsPossible(
      Stage stage, ProviderSafety safety, String state, String history) {
    UUID work = fixture.jobAt(stage, scope, safety);
    boolean isCanceled = state.equals("canceled");
    long revision = fixture.revision(scope, work);

    assertChangedOne(fixture.cancel(scope, work));

    assertThat(fixture.revision(scope, work)).isEqualTo(revision + 1);
    assertThat(fixture.store.state(work)).isEqualTo(state);
    assertThat(fixture.store.isDispatched(work)).isEqualTo(!isCanceled);
    assertThat(fixture.store.isCancelRequested(work)).isEqualTo(!isCanceled);
    assertThat(fixture.store.history(work)).endsWith(history);
    assertThat(fixture.find(scope, work).orElseThrow().history())
        .filteredOn(entry -> entry.event().equals("cancel"))
        .hasSize(1)
        .allSatisfy(entry -> assertThat(entry.actor()).contains("olga"))
        .allSatisfy(entry -> assertThat(entry.reason()).contains("ticket 7"));
  }

  @ParameterizedTest
  @EnumSource(names = {"SUCCEEDED", "FAILED", "CANCELED"})
  void cancel_isStoredOnceForFinishedJobs(Stage stage) {
    UUID work = fixture.jobAt(stage, scope, ProviderSafety.PROVIDER_KEYED);
    String state = fixture.store.state(work);
    assertThat(fixture.cancel(scope, work).changed()).isEqualTo(stage == Stage.CANCELED ? 0 : 1);
    assertThat(fixture.store.state(work)).isEqualTo(state);
    String before = fixture.store.snapshotOf(work);

    assertRefused(fixture.cancel(scope, work), Problem.WORK_TERMINAL);

    assertThat(fixture.store.snapshotOf(work)).isEqualTo(before);
  }

  @Test
  void unknownJobOrScope_changesNothing() {
    UUID work = fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);

    assertThat(fixture.cancel(Store.newScope(), work)).hasToString("0 changed");
    assertThat(fixture.cancel(scope, UUID.randomUUID())).hasToString("0 changed");
    assertThat(fixture.store.queue().scope(Store.newScope()).cancel(KEYED, work.toString()))
        .isEmpty();
    assertThat(fixture.store.state(work)).isEqualTo("ready");
  }

  @Test
  void cancel_signalsTheRunningExecutorAndPreventsRetries() throws Exception {
    WorkContract<String, String> definition =
        WorkContract.of("notes.slow", String.class, String.class, ProviderSafety.PROVIDER_KEYED)
            .idempotencyWindow(Duration.ofHours(24))
            .retryPolicy(Store.LONG_BACKOFF)
            .timeout(Duration.ofMinutes(1))
            .leaseDuration(Duration.ofSeconds(10));
    CountDownLatch running = new CountDownLatch(1);
    CountDownLatch canceled = new CountDownLatch(1);
    Worker.Builder worker =
        fixture.store.worker(
            definition,
            work -> {
              var _ = work.cancellation().onCancel(canceled::countDown);
              running.countDown();
              canceled.await(300, TimeUnit.SECONDS);
              return WorkExit.retryBeforeEffect("canceled");
            });
    UUID work = fixture.store.write(scope, definition);
    CompletableFuture<?> run = Background.run(() -> worker.runOnce(1, Duration.ofMinutes(5)));
    running.await();

    assertThat(fixture.store.queue().scope(scope).cancel(definition, work.toString())).isPresent();

    run.get(300, TimeUnit.SECONDS);
    assertThat(canceled.getCount()).isZero();
    assertThat(fixture.store.state(work)).isEqualTo("canceled");
    assertThat(fixture.store.permits(work)).isEqualTo("no_effect");
  }

  @Test
  void cancel_joinsTheJdbcTransaction() throws SQLException {
    UUID work = fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession application = CallerSession.open(fixture.store.database)) {
      // durable.scopes lists the scope keys that a transaction may access. Set it to an arbitrary
      // value to check that canceling a job preserves the setting.
      application.execute("SELECT set_config('durable.scopes', '{7}', true)");
      assertThat(cancelIn(application.connection(), work)).isEqualTo(WorkState.CANCELED);

      assertThat(application.scopes()).isEqualTo("{7}");
      assertThat(fixture.store.state(work)).isEqualTo("ready");
      application.connection().rollback();
      assertThat(fixture.store.state(work)).isEqualTo("ready");

      assertThat(cancelIn(application.connection(), work)).isEqualTo(WorkState.CANCELED);
      application.commit();
      assertThat(fixture.store.state(work)).isEqualTo("canceled");
    }
  }

  @Test
  void cancel_joinsTheJooqTransaction() throws SQLException {
    UUID work = fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession application = CallerSession.open(fixture.store.database)) {
      DSLContext transaction = DSL.using(application.connection(), SQLDialect.POSTGRES);

      WorkQueue queue = fixture.store.queue().scope(scope).in(transaction.configuration());
      var contract =
          OperatorFixture.testContract(ProviderSafety.PROVIDER_KEYED, Store.LONG_BACKOFF);

      assertThat(queue.cancel(contract, work.toString()).orElseThrow().state())
          .isEqualTo(WorkState.CANCELED);

      assertThat(fixture.store.state(work)).isEqualTo("ready");
      application.commit();
      assertThat(fixture.store.state(work)).isEqualTo("canceled");
    }
  }

  @Test
  void readOnlyTransaction_isRefusedAndStaysUsable() throws SQLException {
    UUID work = fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession application = CallerSession.open(fixture.store.database)) {
      application.execute("SET TRANSACTION READ ONLY");

      assertThatThrownBy(() -> cancelIn(application.connection(), work))
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR101")
          .hasMessageContaining("read-only");
      assertThat(application.queryValue("SELECT 1")).isEqualTo("1");
    }
  }

  @Test
  void lockedJob_isRefusedAndTheTransactionStaysUsable() throws SQLException {
    UUID work = fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (CallerSession lockHolder = CallerSession.open(fixture.store.database);
        CallerSession application = CallerSession.open(fixture.store.database)) {
      lockHolder.execute(fixture.setScopeSql(scope));
      lockHolder.execute(
          "SELECT 1 FROM durable.work WHERE work_id = '" + work + "' FOR NO KEY UPDATE");
      application.execute("SET LOCAL lock_timeout = '100ms'");

      assertThatThrownBy(() -> cancelIn(application.connection(), work))
          .isInstanceOfSatisfying(
              FenceException.class,
              e -> assertThat(e.problem()).isEqualTo(Problem.COMMAND_IN_PROGRESS));

      assertThat(application.queryValue("SELECT 1")).isEqualTo("1");
      assertThat(application.queryValue("SHOW lock_timeout")).isEqualTo("100ms");
    }
  }

  @Test
  void connectionInAutocommitMode_isRefused() throws SQLException {
    UUID work = fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);
    try (Connection autocommit = fixture.store.database.runtime().getConnection()) {
      assertThatThrownBy(() -> cancelIn(autocommit, work))
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR101");
    }
  }

  private WorkState cancelIn(Connection transaction, UUID work) {
    return fixture
        .store
        .queue()
        .scope(scope)
        .in(transaction)
        .cancel(KEYED, work.toString())
        .orElseThrow()
        .state();
  }
}
