package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.OperatorFixture.Stage;
import dev.handofffence.tools.WorkHistoryEntry;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a job's history lists every change once, in order. */
class HistoryTest {

  private static final ProviderSafety KEYED = ProviderSafety.PROVIDER_KEYED;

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
   * The expected history lists each entry as {@code event} or {@code event:code}, omitting
   * handoffs.
   */
  @ParameterizedTest
  @CsvSource({
    "READY,                  enqueued",
    "LEASED,                 enqueued claimed",
    "READY_AMBIGUOUS,        enqueued claimed unknown:lost",
    "LEASED_AMBIGUOUS,       enqueued claimed unknown:lost claimed",
    "UNDECODABLE, enqueued claimed no_effect:payload_format_unknown",
    "SUCCEEDED,              enqueued claimed succeeded",
    "FAILED,                 enqueued claimed no_effect:refused failed:refused",
    "CANCELED,               enqueued cancel:canceled canceled:cancel"
  })
  void everyChange_isRecordedOnce(Stage stage, String history) {
    UUID work = fixture.jobAt(stage, scope, KEYED);

    assertThat(fixture.store.history(work)).isEqualTo(history);
    assertThat(events(work))
        .filteredOn(event -> !event.equals("handed_off"))
        .containsExactly(history.replaceAll(":\\w+", "").split(" "));
  }

  @Test
  void entries_haveTheLeaseGenerationOfTheirClaim() {
    UUID work = fixture.jobAt(Stage.READY_AMBIGUOUS, scope, KEYED);
    fixture.advanceTo(Stage.SUCCEEDED, scope, work);

    assertThat(fixture.find(scope, work).orElseThrow().history())
        .extracting(entry -> entry.event() + " " + entry.leaseGeneration())
        .containsExactly(
            "enqueued 0",
            "claimed 1",
            "handed_off 1",
            "unknown 1",
            "claimed 2",
            "handed_off 2",
            "succeeded 2");
  }

  @Test
  void longHistory_isLimitedToTheLastHundredEntries() {
    UUID work = fixture.jobAt(Stage.LEASED_AMBIGUOUS, scope, KEYED);
    fixture.store.database.executeWithoutTriggers(
        """
        INSERT INTO durable.work_event (recorded_at, scope_key, lease_generation, work_id, event)
            SELECT recorded_at + interval '1 day' * n, scope_key, 2, work_id, 'late_outcome'
            FROM (SELECT * FROM durable.work_history WHERE work_id = '%s' LIMIT 1) AS first, generate_series(1, 99) AS n
        """
            .formatted(work));

    assertThat(events(work))
        .hasSize(100)
        .startsWith("handed_off", "late_outcome")
        .endsWith("late_outcome");
  }

  private List<String> events(UUID work) {
    return fixture.find(scope, work).orElseThrow().history().stream()
        .map(WorkHistoryEntry::event)
        .toList();
  }
}
