package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static dev.handofffence.fixture.OneDecision.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.PermittedWork;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.operator.ScopeDisabler;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.operator.OperatorFixture.At;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Disabling a tenant: at every state of its Work, whole, at once, under load, and for good. */
class DisableScopeTest {

  private static final AuditInfo BANKRUPT = AuditInfo.reason("bankrupt").actor("olga");
  private static final WorkContract<String, String> CONTRACT =
      OperatorFixture.definition(ProviderSafety.RECONCILE_BEFORE_RETRY, Store.MUCH_LATER);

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
    "READY, 1, suspended/scope_disabled, null",
    "READY_IN_DOUBT, 1, suspended/scope_disabled, unresolved",
    "LEASED, 1, suspended/scope_disabled, unresolved",
    "SUSPENDED_FOR_CONTRACT, 0, suspended/contract_unavailable, no_effect",
    "SUCCEEDED, 0, succeeded, applied",
    "FAILED, 0, failed, no_effect",
    "CANCELED, 0, canceled, null",
  })
  void disable_suspendsWhatIsReadyOrLeased(At at, long suspended, String state, String permits) {
    UUID work = scene.workAt(at, scope, ProviderSafety.PROVIDER_KEYED);
    long revision = scene.revision(scope, work);

    assertThat(scene.operator().disableScope(scope, BANKRUPT)).isEqualTo(suspended);

    assertThat(scene.store.state(work)).isEqualTo(state);
    assertThat(scene.store.permits(work)).isEqualTo(permits);
    assertThat(scene.revision(scope, work)).isEqualTo(revision + suspended);
    if (suspended == 1) {
      assertThat(scene.store.history(work)).endsWith("disable_scope:scope_disabled");
    }
    assertThat(
            scene.store.database.queryValue(
                "SELECT disabled_by || ' ' || disable_reason FROM durable.scope WHERE scope_id = '"
                    + scope
                    + "'"))
        .isEqualTo("olga bankrupt");
  }

  @Test
  void disabledScope_acceptsAndRunsNothing() {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);

    scene.operator().disableScope(scope, BANKRUPT);

    assertThatThrownBy(
            () ->
                scene.store.enqueue(
                    scope,
                    OperatorFixture.definition(ProviderSafety.IDEMPOTENT, Store.MUCH_LATER),
                    UnaryOperator.identity()))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR107");
    assertRefused(scene.release(scope, work), Problem.SCOPE_DISABLED);
    assertRefused(scene.retry(scope, work), Problem.SCOPE_DISABLED);
  }

  @Test
  void lateReport_isKeptBesideTheWork() {
    UUID work = scene.ready(scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    Claim claim = scene.lease(scope, work);
    scene.operator().disableScope(scope, BANKRUPT);

    assertThat(scene.end(claim, Exit.SUCCEEDED)).isEqualTo(NextState.LATE);

    assertThat(scene.store.state(work)).isEqualTo("suspended/scope_disabled");
    assertThat(scene.store.permits(work)).isEqualTo("unresolved");
    assertThat(scene.store.history(work)).contains("late_outcome:succeeded");
  }

  @Test
  void workOfADisabledScope_isStillResolvedAndCanceled() {
    UUID sent = scene.workAt(At.LEASED, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    UUID unsent = scene.workAt(At.LEASED, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    scene.operator().disableScope(scope, BANKRUPT);

    assertDone(scene.reconcile(scene.ask(scope, sent), CONTRACT, Evidence.applied(null)));
    assertDone(scene.reconcile(scene.ask(scope, unsent), CONTRACT, Evidence.notApplied()));
    assertThat(scene.store.state(unsent)).isEqualTo("suspended/scope_disabled");
    assertDone(scene.cancel(scope, unsent));

    assertThat(scene.store.state(sent)).isEqualTo("succeeded");
    assertThat(scene.store.state(unsent)).isEqualTo("canceled");
  }

  @Test
  void disable_isIdempotentByItsCommandId() {
    scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    AuditInfo decision = BANKRUPT.commandId("left");

    assertThat(scene.operator().disableScope(scope, decision)).isEqualTo(1);
    assertThat(scene.operator().disableScope(scope, decision)).isEqualTo(1);
    assertThat(
            catchThrowableOfType(
                    FenceException.class,
                    () -> scene.operator().disableScope(scope, TICKET.commandId("left")))
                .problem())
        .isEqualTo(Problem.IDEMPOTENCY_CONFLICT);
    assertThat(scene.operator().disableScope(scope, BANKRUPT)).isZero();
  }

  @Test
  void unknownScope_isTold() {
    assertThat(
            catchThrowableOfType(
                    FenceException.class, () -> scene.operator().disableScope(scope, BANKRUPT))
                .problem())
        .isEqualTo(Problem.SCOPE_NOT_FOUND);
  }

  @Test
  void openHandoff_isWaitedForAndThenNamed() throws Exception {
    PermittedWork permitted = PermittedWork.create(scene.store.database);
    String busy = permitted.scopeId();
    try (CallerSession application = CallerSession.open(scene.store.database)) {
      assertThat(handOff(permitted, application.connection()).isSuccess()).isTrue();

      ScopeDisabler impatient =
          new ScopeDisabler(scene.store.identity(), scene.store.database.operator());
      assertThatThrownBy(
              () ->
                  impatient.disable(
                      busy,
                      AuditInfo.reason("bankrupt").actor("olga").commandId("1"),
                      Duration.ofMillis(300)))
          .isInstanceOf(FenceException.class)
          .hasMessageStartingWith("DUR118")
          .hasMessageContaining("sessions [" + backend(application) + "]");
      assertThat(permitted.read(PermittedWork.Row.DISPATCH, "state")).isEqualTo("leased");

      CompletableFuture<Long> disable =
          Background.supply(() -> scene.operator().disableScope(busy, BANKRUPT));
      Waits.untilBlockedBy(scene.store.database, backend(application));
      application.commit();
      assertThat(disable.get(300, TimeUnit.SECONDS)).isEqualTo(1);
    }
    try (CallerSession application = CallerSession.open(scene.store.database)) {
      assertThat(handOff(permitted, application.connection()))
          .isEqualTo(OperationResult.failure(Problem.SCOPE_DISABLED));
    }
  }

  @Test
  void tenThousandWorks_areSuspendedInOneTransaction() {
    WorkRows.of(
            scene.store.database,
            OperatorFixture.definition(ProviderSafety.IDEMPOTENT, Store.MUCH_LATER))
        .in(scope)
        .write(10_000);

    assertThat(scene.operator().disableScope(scope, BANKRUPT)).isEqualTo(10_000);

    assertThat(count("dispatch WHERE reason = 'scope_disabled'")).isEqualTo("10000");
    assertThat(count("work_event WHERE event = 'disable_scope'")).isEqualTo("10000");
  }

  @Test
  void tenantUnderConstantHandoffs_isDisabled() throws Exception {
    PermittedWork first = PermittedWork.create(scene.store.database);
    String busy = first.scopeId();
    AtomicBoolean stop = new AtomicBoolean();
    AtomicInteger handoffs = new AtomicInteger();
    CountDownLatch underWay = new CountDownLatch(8);
    List<CompletableFuture<Void>> clients = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      PermittedWork own = PermittedWork.create(scene.store.database, busy);
      clients.add(Background.run(() -> handOffUntilDisabled(own, stop, handoffs, underWay)));
    }
    try {
      assertThat(underWay.await(300, TimeUnit.SECONDS)).isTrue();
      assertThat(scene.operator().disableScope(busy, BANKRUPT)).isEqualTo(9);
    } finally {
      stop.set(true);
    }
    for (CompletableFuture<Void> client : clients) {
      client.get(300, TimeUnit.SECONDS);
    }
    assertThat(handoffs.get()).isGreaterThanOrEqualTo(8);
  }

  private static void handOffUntilDisabled(
      PermittedWork work, AtomicBoolean stop, AtomicInteger handoffs, CountDownLatch underWay) {
    try (Connection connection = scene.store.database.runtime().getConnection()) {
      connection.setAutoCommit(false);
      boolean refused = false;
      while (!refused && !stop.get()) {
        refused = !handOff(work, connection).isSuccess();
        connection.commit();
        if (!refused) {
          handoffs.incrementAndGet();
        }
        underWay.countDown();
      }
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static OperationResult<HandoffResult> handOff(PermittedWork work, Connection connection)
      throws Exception {
    return work.run(
        fence ->
            fence.execute(
                connection,
                (Connection transaction, CancellationToken token) -> true,
                CancellationToken.none()));
  }

  private static int backend(CallerSession application) {
    try {
      return application.backend();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private String count(String from) {
    return scene.store.database.queryValue(
        "SELECT count(*) FROM durable." + from + " AND scope_key = " + ScopeKey.of(scope));
  }
}
