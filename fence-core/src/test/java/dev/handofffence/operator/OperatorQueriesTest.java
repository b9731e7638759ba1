package dev.handofffence.operator;

import static dev.handofffence.fixture.OperatorCommands.TICKET;
import static dev.handofffence.fixture.OperatorCommands.assertChangedOne;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.SqlProbe;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.operator.OperatorFixture.Stage;
import dev.handofffence.tools.PermitView;
import dev.handofffence.tools.ScopeState;
import dev.handofffence.tools.ScopeView;
import dev.handofffence.tools.WorkDetails;
import dev.handofffence.tools.WorkHistoryEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the operator's queries for jobs, scopes, permits and history. */
class OperatorQueriesTest {

  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  private final OperatorFixture fixture = new OperatorFixture();
  private final String scope = Store.newScope();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void list_hasNoGapsOrDuplicates() {
    List<UUID> enqueued = new ArrayList<>();
    for (int i = 0; i < 7; i++) {
      enqueued.add(0, fixture.ready(scope, ProviderSafety.PROVIDER_KEYED));
      fixture.jobAt(Stage.CANCELED, scope, ProviderSafety.PROVIDER_KEYED);
    }
    fixture.ready(Store.newScope(), ProviderSafety.PROVIDER_KEYED);
    WorkFilter ready = scopeFilter().state(WorkState.READY);

    assertThat(ids(ready)).containsExactlyElementsOf(enqueued);
    assertThat(ids(ready, 3)).containsExactlyElementsOf(enqueued.subList(0, 3));
    assertThat(ids(scopeFilter())).hasSize(14).doesNotHaveDuplicates().containsAll(enqueued);
  }

  @Test
  void list_filtersByStateReasonAndContract() {
    UUID ready = fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);
    UUID leased = fixture.jobAt(Stage.LEASED, scope, ProviderSafety.PROVIDER_KEYED);
    UUID manual = fixture.jobAt(Stage.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.MANUAL_RESOLUTION);
    UUID undecodable = fixture.jobAt(Stage.UNDECODABLE, scope, ProviderSafety.IDEMPOTENT);
    UUID done = fixture.jobAt(Stage.SUCCEEDED, scope, ProviderSafety.IDEMPOTENT);
    WorkFilter all = scopeFilter();

    assertThat(ids(all)).containsExactlyInAnyOrder(ready, leased, manual, undecodable, done);
    assertThat(ids(all.state(WorkState.READY))).containsExactlyInAnyOrder(ready, undecodable);
    assertThat(ids(all.state(WorkState.LEASED))).containsExactly(leased);
    assertThat(ids(all.state(WorkState.SUSPENDED))).containsExactly(manual);
    assertThat(ids(all.needingAttention())).containsExactlyInAnyOrder(manual, undecodable);
    assertThat(ids(all.code("manual_resolution"))).containsExactly(manual);
    assertThat(ids(all.state(WorkState.SUCCEEDED))).containsExactly(done);
    assertThat(ids(all.state(WorkState.FAILED))).isEmpty();
    assertThat(ids(all.contract("notes.send"))).hasSize(5);
    assertThat(ids(all.contract("notes.other"))).isEmpty();
  }

  /**
   * A search across several scopes stops after the newest 2,000 jobs, before a canceled job that is
   * older than 2,500 others. A search in one scope has a higher limit. Lists and commands have
   * none.
   */
  @Tag("slow")
  @Test
  void scanLimit_appliesToSearchesButNotToListsOrCommands() {
    fixture.jobAt(Stage.SUCCEEDED, Store.newScope(), ProviderSafety.IDEMPOTENT);
    UUID first = fixture.jobAt(Stage.CANCELED, scope, ProviderSafety.IDEMPOTENT);
    WorkContract<String, String> contract =
        OperatorFixture.testContract(ProviderSafety.IDEMPOTENT, Store.LONG_BACKOFF);
    WorkRows.of(fixture.store.database, contract).in(scope).write(2_500);
    fixture.store.database.executeWithoutTriggers(
        "UPDATE durable.work w SET final_state = 'failed', finished_at = now(), revision = 2"
            + " FROM durable.dispatch d WHERE d.work_id = w.work_id;"
            + " DELETE FROM durable.dispatch");
    WorkFilter canceled = WorkFilter.byState(WorkState.CANCELED);

    SearchResult truncated = fixture.operator().search(canceled, 10, null);
    assertThat(truncated.jobs()).isEmpty();
    assertThat(truncated.next()).isPresent();
    assertThat(fixture.operator().search(canceled.scope(scope), 10, null).jobs()).hasSize(1);
    assertThat(ids(canceled)).containsExactly(first);
    assertChangedOne(fixture.operator().retry(canceled.includingCanceled(), TICKET));

    assertThat(fixture.store.state(first)).isEqualTo("ready");
  }

  @Test
  void job_isFoundWithItsPermitsAndHistory() {
    UUID work = fixture.jobAt(Stage.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.MANUAL_RESOLUTION);

    WorkDetails details = fixture.find(scope, work).orElseThrow();

    assertThat(details.work().state()).isEqualTo(WorkState.SUSPENDED);
    assertThat(details.work().suspendReason()).contains(SuspendReason.MANUAL_RESOLUTION);
    assertThat(details.work().attempt()).isEqualTo(1);
    assertThat(details.work().maxAttempts()).isEqualTo(3);
    assertThat(details.work().dueAt()).isEmpty();
    assertThat(details.permits())
        .extracting(PermitView::state)
        .containsExactly(PermitState.UNKNOWN);
    assertThat(details.history())
        .extracting(WorkHistoryEntry::event)
        .containsExactly("enqueued", "claimed", "handed_off", "unknown", "suspended");
    assertThat(fixture.find(Store.newScope(), work)).isEmpty();
  }

  @Test
  void scopes_areListedAcrossPages() {
    WorkRows.of(
            fixture.store.database,
            OperatorFixture.testContract(ProviderSafety.IDEMPOTENT, Store.LONG_BACKOFF))
        .inScopes("'tenant-' || (1000 + n)")
        .write(1_001);

    List<ScopeView> scopes = fixture.operator().tools().scopes();

    assertThat(scopes)
        .hasSize(1_001)
        .isSortedAccordingTo(Comparator.comparing(ScopeView::scope))
        .extracting(ScopeView::state)
        .containsOnly(ScopeState.ACTIVE);
    assertThat(scopes).extracting(ScopeView::scope).doesNotHaveDuplicates();
  }

  @Test
  void scopes_canBeListedOnlyByTheOperator() {
    String list = "SELECT * FROM durable.all_scopes";

    assertThat(SqlProbe.of(fixture.store.database.operator(), list)).isEqualTo(SqlProbe.OK);
    assertThat(SqlProbe.of(fixture.store.database.runtime(), list))
        .isEqualTo(INSUFFICIENT_PRIVILEGE);
    assertThat(SqlProbe.of(fixture.store.database.dispatcher(), list))
        .isEqualTo(INSUFFICIENT_PRIVILEGE);
    assertThat(SqlProbe.of(fixture.store.database.retention(), list))
        .isEqualTo(INSUFFICIENT_PRIVILEGE);
  }

  @Tag("slow")
  @Test
  void incompatibleSchema_failsQueries() {
    fixture.store.database.execute(
        "ALTER TABLE durable.store DROP CONSTRAINT store_versions_check");
    fixture.store.database.execute(
        "UPDATE durable.store SET schema_version = schema_version + 1, min_writer_version = schema_version + 1");
    WorkOperator operator = fixture.operator();

    assertThat(
            Stream.<ThrowingCallable>of(
                operator.tools()::counts,
                operator.tools()::scopes,
                operator.workers()::list,
                () -> operator.list(scopeFilter(), 1),
                () -> operator.workers().drain(UUID.randomUUID(), AuditInfo.reason("test"))))
        .allSatisfy(query ->
            assertThatThrownBy(query)
                .isInstanceOf(FenceException.class)
                .hasMessageStartingWith(Problem.SCHEMA_TOO_NEW.code()));
  }

  private WorkFilter scopeFilter() {
    return WorkFilter.all().scope(scope);
  }

  private List<UUID> ids(WorkFilter filter) {
    return ids(filter, 1_000);
  }

  private List<UUID> ids(WorkFilter filter, int limit) {
    return fixture.operator().list(filter, limit).stream().map(work -> work.workId()).toList();
  }

  @Test
  void secondScope_isNoticed() {
    try (Store store = new Store()) {
      var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
      store.queue().enqueueAndCommit(Store.request(contract));
      assertThat(store.operator().tools().hasSeveralScopes()).isFalse();

      store.queue().scope("another").enqueueAndCommit(Store.request(contract));
      assertThat(store.operator().tools().hasSeveralScopes()).isTrue();
    }
  }
}
