package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Attempt;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.operator.OperatorFixture.At;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What operators see: Work of one tenant or of all, with permits and history. */
class OperatorQueriesTest {

  private final OperatorFixture scene = new OperatorFixture();
  private final String scope = Store.newScope();

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void works_areListedInPagesWithoutGapsOrRepetitions() {
    List<UUID> accepted = new ArrayList<>();
    for (int i = 0; i < 7; i++) {
      accepted.add(0, scene.ready(scope, ProviderSafety.PROVIDER_KEYED));
      scene.workAt(At.CANCELED, scope, ProviderSafety.PROVIDER_KEYED);
    }
    scene.ready(Store.newScope(), ProviderSafety.PROVIDER_KEYED);
    WorkFilter ready = ofScope().withState(WorkState.READY);

    assertThat(ids(ready)).containsExactlyElementsOf(accepted);
    assertThat(ids(ready, 3)).containsExactlyElementsOf(accepted.subList(0, 3));
    assertThat(ids(ofScope())).hasSize(14).doesNotHaveDuplicates().containsAll(accepted);
  }

  @Test
  void works_areFilteredByStateReasonAndContract() {
    UUID ready = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);
    UUID leased = scene.workAt(At.LEASED, scope, ProviderSafety.PROVIDER_KEYED);
    UUID manual = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.MANUAL_RESOLUTION);
    UUID contract = scene.workAt(At.SUSPENDED_FOR_CONTRACT, scope, ProviderSafety.IDEMPOTENT);
    UUID done = scene.workAt(At.SUCCEEDED, scope, ProviderSafety.IDEMPOTENT);
    WorkFilter all = ofScope();

    assertThat(ids(all)).containsExactlyInAnyOrder(ready, leased, manual, contract, done);
    assertThat(ids(all.withState(WorkState.READY))).containsExactly(ready);
    assertThat(ids(all.withState(WorkState.LEASED))).containsExactly(leased);
    assertThat(ids(all.withState(WorkState.SUSPENDED))).containsExactlyInAnyOrder(manual, contract);
    assertThat(ids(all.withCode("manual_resolution"))).containsExactly(manual);
    assertThat(ids(all.withState(WorkState.SUCCEEDED))).containsExactly(done);
    assertThat(ids(all.withState(WorkState.FAILED))).isEmpty();
    assertThat(ids(all.withContract("notes.send"))).hasSize(5);
    assertThat(ids(all.withContract("notes.other"))).isEmpty();
  }

  @Test
  void workOfAnOlderEpoch_isListedAsSuspended() {
    UUID leased = scene.workAt(At.LEASED, scope, ProviderSafety.IDEMPOTENT);
    scene.store.rotateEpoch();
    WorkFilter suspended = ofScope().withState(WorkState.SUSPENDED);
    assertThat(ids(suspended)).containsExactly(leased);

    scene.store.rotateEpoch();
    UUID ready = scene.ready(scope, ProviderSafety.IDEMPOTENT);
    UUID manual = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.MANUAL_RESOLUTION);
    scene.store.rotateEpoch();
    UUID fresh = scene.ready(scope, ProviderSafety.IDEMPOTENT);

    assertThat(ids(suspended)).containsExactlyInAnyOrder(leased, ready, manual);
    assertThat(ids(suspended.withCode("epoch_changed"))).containsExactlyInAnyOrder(leased, ready);
    assertThat(ids(ofScope().withState(WorkState.READY))).containsExactly(fresh);
    assertThat(ids(ofScope().withState(WorkState.LEASED))).isEmpty();
  }

  /** A list looks at 2,000 Works of every hundred tenants, and a decision at all. */
  @Test
  void rareMatch_endsThePageAtABoundAndGoesOn() {
    scene.workAt(At.SUCCEEDED, Store.newScope(), ProviderSafety.IDEMPOTENT);
    UUID first = scene.workAt(At.CANCELED, scope, ProviderSafety.IDEMPOTENT);
    WorkContract<String, String> definition =
        OperatorFixture.definition(ProviderSafety.IDEMPOTENT, Store.MUCH_LATER);
    WorkRows.of(scene.store.database, definition).in(scope).write(2_500);
    scene.store.database.unchecked(
        "UPDATE durable.work w SET final_state = 'failed', finished_at = now(), revision = 2"
            + " FROM durable.dispatch d WHERE d.work_id = w.work_id;"
            + " DELETE FROM durable.dispatch");
    WorkFilter canceled = WorkFilter.byState(WorkState.CANCELED);

    assertThat(ids(canceled)).isEmpty();
    assertThat(ids(canceled.withScope(scope))).containsExactly(first);
    assertDone(scene.operator().retry(canceled, TICKET));

    assertThat(scene.store.state(first)).isEqualTo("ready");
  }

  @Test
  void work_isFoundWithItsPermitsAndHistory() {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.MANUAL_RESOLUTION);

    WorkDetails details = scene.find(scope, work).orElseThrow();

    assertThat(details.work().state()).isEqualTo(WorkState.SUSPENDED);
    assertThat(details.work().suspendReason()).contains(SuspendReason.MANUAL_RESOLUTION);
    assertThat(details.work().attempt()).isEqualTo(1);
    assertThat(details.work().maxAttempts()).isEqualTo(3);
    assertThat(details.work().dueAt()).isEmpty();
    assertThat(details.permits())
        .extracting(PermitView::state)
        .containsExactly(PermitState.UNRESOLVED);
    assertThat(details.history())
        .extracting(WorkHistoryEntry::event)
        .containsExactly("enqueued", "claimed", "unresolved", "suspended");
    assertThat(scene.find(Store.newScope(), work)).isEmpty();
  }

  @Test
  void scopes_areListedAcrossTenantsInPages() {
    WorkRows.of(
            scene.store.database,
            OperatorFixture.definition(ProviderSafety.IDEMPOTENT, Store.MUCH_LATER))
        .inScopes("'tenant-' || (1000 + n)")
        .write(1_001);

    List<ScopeView> tenants = scene.operator().scopes();

    assertThat(tenants)
        .hasSize(1_001)
        .isSortedAccordingTo(Comparator.comparing(ScopeView::scope))
        .extracting(ScopeView::state)
        .containsOnly(ScopeState.ACTIVE);
    assertThat(tenants).extracting(ScopeView::scope).doesNotHaveDuplicates();
  }

  @Test
  void scopes_areListedByTheOperatorAlone() {
    String list = "SELECT * FROM durable.all_scopes";

    assertThat(Attempt.of(scene.store.database.operator(), list)).isEqualTo(Attempt.OK);
    assertThat(Attempt.of(scene.store.database.runtime(), list)).isEqualTo("42501");
    assertThat(Attempt.of(scene.store.database.dispatcher(), list)).isEqualTo("42501");
    assertThat(Attempt.of(scene.store.database.retention(), list)).isEqualTo("42501");
  }

  @Test
  void unusableStore_isAProblemOfReadingToo() {
    scene.store.database.execute("ALTER TABLE durable.store DROP CONSTRAINT store_versions_check");
    scene.store.database.execute(
        "UPDATE durable.store SET schema_version = 1000, min_writer_version = 1000");
    WorkOperator operator = scene.operator();

    assertThat(
            Stream.<ThrowingCallable>of(
                operator::counts,
                operator::scopes,
                operator::workers,
                () -> operator.list(ofScope(), 1),
                () -> operator.drain(UUID.randomUUID())))
        .allSatisfy(
            question ->
                assertThatThrownBy(question)
                    .isInstanceOf(FenceException.class)
                    .hasMessageStartingWith(Problem.SCHEMA_TOO_NEW.code()));
  }

  private WorkFilter ofScope() {
    return WorkFilter.all().withScope(scope);
  }

  private List<UUID> ids(WorkFilter filter) {
    return ids(filter, 1_000);
  }

  private List<UUID> ids(WorkFilter filter, int limit) {
    return scene.operator().list(filter, limit).stream().map(work -> work.workId()).toList();
  }
}
