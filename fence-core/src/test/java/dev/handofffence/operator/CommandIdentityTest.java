package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.about;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static dev.handofffence.fixture.OneDecision.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.operator.AmbiguousWork;
import dev.handofffence.internal.operator.Cancellation;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.OperatorFixture.At;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Decisions are what their id says: repeated, conflicting, stale, or raced. */
class CommandIdentityTest {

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

  @Test
  void commandOnAnotherIsolationLevel_isRefused() throws SQLException {
    UUID work = scene.workAt(At.READY, scope, ProviderSafety.IDEMPOTENT);

    try (HikariDataSource repeatable = new HikariDataSource()) {
      repeatable.setDataSource(scene.store.database.operator());
      repeatable.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
      WorkOperator operator = WorkOperator.of(repeatable);

      assertThatThrownBy(() -> operator.cancel(about(scope, work), TICKET))
          .isInstanceOfSatisfying(
              FenceException.class,
              e -> assertThat(e.problem()).isEqualTo(Problem.TRANSACTION_REQUIRED));
    }
    assertThat(scene.store.state(work)).isEqualTo("ready");
  }

  @Test
  void repeatedCommand_isAnsweredWithTheFirstOutcome() {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    AuditInfo decision = TICKET.commandId("INC-1");
    assertDone(scene.operator().resolve(about(scope, work), Evidence.notApplied(), decision));
    String before = scene.store.everythingOf(work);

    assertDone(scene.operator().resolve(about(scope, work), Evidence.notApplied(), decision));

    assertThat(scene.store.everythingOf(work)).isEqualTo(before);
  }

  /** As when two workers ask the provider at a time. */
  @Test
  void repeatedAnswerOfAReconciler_isNotRefused() {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    var contract =
        OperatorFixture.definition(ProviderSafety.RECONCILE_BEFORE_RETRY, Store.MUCH_LATER);
    AmbiguousWork asked = scene.ask(scope, work);
    assertDone(scene.reconcile(asked, contract, Evidence.notApplied()));
    String before = scene.store.everythingOf(work);

    assertThat(scene.reconcile(asked, contract, Evidence.notApplied()).refused()).isEmpty();
    assertRefused(
        scene.reconcile(asked, contract, Evidence.applied("sent")), Problem.IDEMPOTENCY_CONFLICT);

    assertThat(scene.store.everythingOf(work)).isEqualTo(before);
  }

  static Stream<AuditInfo> otherContents() {
    return Stream.of(
        TICKET.actor("someone else"), AuditInfo.reason("another reason").actor("olga"));
  }

  @ParameterizedTest
  @MethodSource("otherContents")
  void sameIdWithOtherContent_isAConflict(AuditInfo other) {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    assertDone(scene.operator().cancel(about(scope, work), TICKET.commandId("INC-2")));
    String before = scene.store.everythingOf(work);

    assertRefused(
        scene.operator().cancel(about(scope, work), other.commandId("INC-2")),
        Problem.IDEMPOTENCY_CONFLICT);

    assertThat(scene.store.everythingOf(work)).isEqualTo(before);
  }

  @Test
  void sameIdForAnotherKindOrEvidence_isAConflict() {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    WorkFilter only = about(scope, work);
    AuditInfo decision = TICKET.commandId("INC-3");
    WorkOperator operator = scene.operator();
    assertDone(operator.resolve(only, Evidence.notApplied(), decision));

    assertThat(
            List.of(
                operator.resolve(only, Evidence.applied(null), decision),
                operator.resolve(only, Evidence.applied("sent"), decision),
                operator.releaseAfterRestore(only, decision),
                operator.retry(only, decision),
                operator.cancel(only, decision)))
        .allSatisfy(answer -> assertRefused(answer, Problem.IDEMPOTENCY_CONFLICT));
  }

  @Test
  void sameIdInAnotherScope_isAnotherCommand() {
    AuditInfo decision = TICKET.commandId("INC-4");

    for (String each : List.of(scope, Store.newScope())) {
      UUID work = scene.ready(each, ProviderSafety.PROVIDER_KEYED);
      assertDone(scene.operator().cancel(about(each, work), decision));
      assertThat(scene.store.state(work)).isEqualTo("canceled");
    }
  }

  @Test
  void staleRevision_isRefused() {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.MANUAL_RESOLUTION);
    WorkFilter stale = about(scope, work).withRevision(scene.revision(scope, work));
    assertDone(scene.resolve(scope, work, Evidence.notApplied()));
    String before = scene.store.everythingOf(work);

    assertRefused(scene.operator().retry(stale, TICKET), Problem.REVISION_CONFLICT);

    assertThat(scene.store.everythingOf(work)).isEqualTo(before);
  }

  @Test
  void refusedCommand_mayBeRepeatedWithItsId() {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.MANUAL_RESOLUTION);
    AuditInfo decision = TICKET.commandId("INC-5");
    assertRefused(
        scene.operator().resolve(about(scope, work), Evidence.applied(null), decision),
        Problem.EVIDENCE_REQUIRED);

    assertDone(scene.operator().resolve(about(scope, work), Evidence.applied("x"), decision));

    assertThat(scene.store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void concurrentRepetition_waitsAndIsAnsweredAsOne() throws Exception {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    AuditInfo decision = TICKET.commandId("INC-6");
    List<CompletableFuture<CommandResult>> racers = new ArrayList<>();
    try (CallerSession holder = CallerSession.open(scene.store.database)) {
      holder.execute(OperatorFixture.show(scope));
      holder.execute("SELECT 1 FROM durable.work WHERE work_id = '" + work + "' FOR NO KEY UPDATE");
      for (int i = 0; i < 4; i++) {
        racers.add(Background.supply(() -> scene.operator().cancel(about(scope, work), decision)));
      }
      Waits.untilWaiting(scene.store.database, 2);
      holder.commit();
    }

    for (CompletableFuture<CommandResult> racer : racers) {
      assertDone(racer.get(300, TimeUnit.SECONDS));
    }

    assertThat(scene.store.history(work)).isEqualTo("enqueued cancel:canceled canceled:cancel");
  }

  @Test
  void sameIdForTwoWorksAtOnce_isOneDecisionAboutBoth() throws Exception {
    UUID one = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    UUID two = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    AuditInfo decision = TICKET.commandId("INC-7");
    try (CallerSession holder = CallerSession.open(scene.store.database)) {
      holder.execute(OperatorFixture.show(scope));
      holder.execute("SELECT 1 FROM durable.work WHERE work_id = '" + one + "' FOR NO KEY UPDATE");
      CompletableFuture<CommandResult> first =
          Background.supply(() -> scene.operator().cancel(about(scope, one), decision));
      Waits.untilBlockedBy(scene.store.database, holder.backend());

      assertDone(scene.operator().cancel(about(scope, two), decision));
      holder.commit();

      assertThat(first.get(300, TimeUnit.SECONDS)).hasToString("2 changed");
    }
    assertThat(List.of(one, two)).extracting(scene.store::state).containsOnly("canceled");
  }

  @Test
  void otherStoreOrEpoch_isRefused() {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    StoreIdentity store = scene.store.identity();

    assertThat(refusalOf(StoreIdentity.of(UUID.randomUUID(), store.epoch()), work))
        .isEqualTo(Problem.STORE_MISMATCH);
    assertThat(refusalOf(StoreIdentity.of(store.storeId(), UUID.randomUUID()), work))
        .isEqualTo(Problem.EPOCH_MISMATCH);
    assertThat(scene.store.state(work)).isEqualTo("ready");
  }

  private Problem refusalOf(StoreIdentity identity, UUID work) {
    Cancellation application = new Cancellation(identity, scene.store.database.runtime());
    return catchThrowableOfType(FenceException.class, () -> application.cancel(scope, work))
        .problem();
  }
}
