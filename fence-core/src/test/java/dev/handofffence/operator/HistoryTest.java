package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.operator.OperatorFixture.At;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every change is told once, in order, whichever table its entry is read from. */
class HistoryTest {

  private static final ProviderSafety KEYED = ProviderSafety.PROVIDER_KEYED;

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
    "READY,                  enqueued",
    "LEASED,                 enqueued claimed",
    "READY_IN_DOUBT,         enqueued claimed unresolved:lost",
    "LEASED_IN_DOUBT,        enqueued claimed unresolved:lost claimed",
    "SUSPENDED_FOR_CONTRACT, enqueued claimed no_effect:lost suspended:lost",
    "SUCCEEDED,              enqueued claimed succeeded",
    "FAILED,                 enqueued claimed no_effect:refused failed:refused",
    "CANCELED,               enqueued cancel:canceled canceled:cancel"
  })
  void everyChange_isToldOnce(At at, String history) {
    UUID work = scene.workAt(at, scope, KEYED);

    assertThat(scene.store.history(work)).isEqualTo(history);
    assertThat(events(work)).containsExactly(history.replaceAll(":\\w+", "").split(" "));
  }

  @Test
  void entries_haveTheGenerationOfTheirClaim() {
    UUID work = scene.workAt(At.READY_IN_DOUBT, scope, KEYED);
    scene.takeTo(At.SUCCEEDED, scope, work);

    assertThat(scene.find(scope, work).orElseThrow().history())
        .extracting(entry -> entry.event() + " " + entry.leaseGeneration())
        .containsExactly("enqueued 0", "claimed 1", "unresolved 1", "claimed 2", "succeeded 2");
  }

  @Test
  void lateReport_isToldBesideTheSuccess() {
    UUID work = scene.ready(scope, KEYED);
    Claim claim = scene.lease(scope, work);
    scene.end(claim, Exit.SUCCEEDED);

    scene.end(claim, Exit.UNKNOWN);

    assertThat(scene.store.history(work)).isEqualTo("enqueued claimed succeeded late_outcome:lost");
  }

  @Test
  void longHistory_hasItsLastHundredEntries() {
    UUID work = scene.workAt(At.LEASED_IN_DOUBT, scope, KEYED);
    scene.store.database.unchecked(
        """
        INSERT INTO durable.work_event (recorded_at, scope_key, lease_generation, work_id, event)
            SELECT recorded_at + interval '1 day' * n, scope_key, 2, work_id, 'late_outcome'
            FROM (SELECT * FROM durable.work_history WHERE work_id = '%s' LIMIT 1) AS first, generate_series(1, 99) AS n
        """
            .formatted(work));

    assertThat(events(work))
        .hasSize(100)
        .startsWith("claimed", "late_outcome")
        .endsWith("late_outcome");
  }

  private List<String> events(UUID work) {
    return scene.find(scope, work).orElseThrow().history().stream()
        .map(WorkHistoryEntry::event)
        .toList();
  }
}
