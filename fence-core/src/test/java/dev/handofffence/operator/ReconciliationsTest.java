package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.operator.AmbiguousWork;
import dev.handofffence.internal.operator.Reconciliations;
import dev.handofffence.internal.operator.Reconciliations.Due;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.OperatorFixture.At;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which suspended Work a provider is asked about, when, and by how many. */
class ReconciliationsTest {

  private static final WorkContract<String, String> DEFINITION =
      OperatorFixture.definition(ProviderSafety.RECONCILE_BEFORE_RETRY, Store.MUCH_LATER);

  private final OperatorFixture scene = new OperatorFixture();
  private final String scope = Store.newScope();
  private Connection dispatcher;
  private Connection runtime;

  @BeforeEach
  void connect() throws SQLException {
    dispatcher = scene.store.database.dispatcher().getConnection();
    runtime = scene.store.database.runtime().getConnection();
  }

  @AfterEach
  void close() throws SQLException {
    dispatcher.close();
    runtime.close();
    scene.close();
  }

  @Test
  void workInDoubt_isTakenOnceWithWhatItsReconcilerNeeds() throws SQLException {
    UUID work = due(scope);
    Reconciliations reconciliations = reconciliations();
    Due found = reconciliations.find(dispatcher, 100).get(0);

    AmbiguousWork taken = reconciliations.claim(runtime, found).orElseThrow();

    assertThat(taken.scope()).isEqualTo(scope);
    assertThat(taken.workId()).isEqualTo(work);
    assertThat(taken.contractName()).isEqualTo(DEFINITION.name());
    assertThat(taken.contractVersion()).isEqualTo(String.valueOf(DEFINITION.version()));
    assertThat(new String(taken.payload(), StandardCharsets.UTF_8)).isEqualTo("a note");
    assertThat(taken.attempt()).isEqualTo(1);
    assertThat(taken.revision()).isEqualTo(scene.revision(scope, work));
    assertThat(reconciliations().claim(runtime, found)).isEmpty();
    assertThat(reconciliations().find(dispatcher, 100)).isEmpty();
  }

  /** The worker that lost its lease may still send; and a provider is not asked in a hurry. */
  @Test
  void nobody_isAskedBeforeTheRetryDelayAndOneLeaseHavePassed() throws SQLException {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    assertThat(reconciliations().find(dispatcher, 100)).isEmpty();
    assertThat(isPutOff(work)).isTrue();
    makeDue(work);
    reconciliations().claim(runtime, reconciliations().find(dispatcher, 100).get(0));
    assertThat(isPutOff(work)).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"READY", "LEASED", "SUSPENDED_FOR_CONTRACT"})
  void workWithoutDoubt_isNotAskedAbout(At at) throws SQLException {
    makeDue(scene.workAt(at, scope, ProviderSafety.RECONCILE_BEFORE_RETRY));

    assertThat(reconciliations().find(dispatcher, 100)).isEmpty();
  }

  @Test
  void floodOfOneScope_hidesNoOther() throws SQLException {
    for (int i = 0; i < 30; i++) {
      due(scope);
    }
    List<UUID> quiet = List.of(due(Store.newScope()), due(Store.newScope()));

    List<UUID> found = reconciliations().find(dispatcher, 10).stream().map(Due::workId).toList();

    assertThat(found).containsAll(quiet).hasSizeLessThan(10);
  }

  @Test
  void searches_goOnWhereTheLastOneEndedUntilAllIsTaken() throws SQLException {
    List<UUID> all = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      all.add(due(i % 2 == 0 ? scope : Store.newScope()));
    }
    Reconciliations reconciliations = reconciliations();
    List<UUID> taken = new ArrayList<>();

    List<Due> found = reconciliations.find(dispatcher, 5);
    while (!found.isEmpty()) {
      for (Due due : found) {
        taken.add(reconciliations.claim(runtime, due).orElseThrow().workId());
      }
      found = reconciliations.find(dispatcher, 5);
    }

    assertThat(taken).containsExactlyInAnyOrderElementsOf(all);
  }

  @Test
  void lockedRow_isPassedOver() throws SQLException {
    UUID work = due(scope);
    Due found = reconciliations().find(dispatcher, 100).get(0);
    try (Connection rival = scene.store.database.superuser().getConnection();
        var statement = rival.createStatement()) {
      rival.setAutoCommit(false);
      statement.execute("SELECT FROM durable.dispatch WHERE work_id = '" + work + "' FOR UPDATE");

      assertThat(reconciliations().claim(runtime, found)).isEmpty();
      rival.rollback();
    }
    assertThat(reconciliations().claim(runtime, found)).isPresent();
  }

  @Test
  void workOfAnOlderEpoch_waitsForItsRelease() throws SQLException {
    due(scope);
    Due found = reconciliations().find(dispatcher, 100).get(0);
    StoreIdentity before = scene.store.identity();
    scene.store.rotateEpoch();

    assertThat(reconciliations().find(dispatcher, 100)).isEmpty();
    assertThat(reconciliations().claim(runtime, found)).isEmpty();
    assertThatThrownBy(() -> reconciliations(before).claim(runtime, found))
        .isInstanceOfSatisfying(
            UnusableStoreException.class,
            e -> assertThat(e.problem()).isEqualTo(Problem.EPOCH_MISMATCH));
  }

  private Reconciliations reconciliations() {
    return reconciliations(scene.store.identity());
  }

  private static Reconciliations reconciliations(StoreIdentity store) {
    return new Reconciliations(
        store,
        List.of("notes.other", DEFINITION.name()),
        List.of("1", String.valueOf(DEFINITION.version())));
  }

  /** Writes a Work whose effect is in doubt, and lets the time pass until a reconciler may ask. */
  private UUID due(String tenant) {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, tenant, ProviderSafety.RECONCILE_BEFORE_RETRY);
    makeDue(work);
    return work;
  }

  private void makeDue(UUID work) {
    scene.store.change("dispatch", work, "reconcile_at = reconcile_at - interval '1 hour'");
  }

  /** By about an hour: the retry delay. */
  private boolean isPutOff(UUID work) {
    return scene
        .store
        .dispatch(work, "reconcile_at > clock_timestamp() + interval '30 minutes'")
        .equals("t");
  }
}
