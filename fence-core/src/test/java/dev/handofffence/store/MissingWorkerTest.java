package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Provider;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.fixture.WorkerFixture;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.store.WorkStore.Diagnosis;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that {@link WorkStore#diagnose} reports overdue jobs and schedules that nothing runs. */
class MissingWorkerTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("not live yet");

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract = WorkerFixture.keyed();

  @Test
  void contractThatOnlyAnEarlierReleaseRan_isReportedOnce_andOtherWorkersStayHealthy() {
    start(contract).close();
    writeOverdueJob("a");
    store.change("dispatch", writeOverdueJob("b"), "attempt = 1");

    try (Worker renamed = start(WorkerFixture.keyed())) {
      assertThat(diagnoses())
          .singleElement()
          .satisfies(diagnosis -> assertThat(diagnosis.message()).contains(contract.name()))
          .satisfies(diagnosis -> assertThat(diagnosis.fix()).contains("runOnce"));
      WorkerFixture.untilHealthy(renamed);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          attempt = 0                       | 1
          attempt = 1                       | 1
          blocked = true                    | 0
          due_at = now()                    | 0
          due_at = now() + interval '1 day' | 0
          """)
  void job_countsOnlyIfItHasWaitedForAWorker(String change, int expected) {
    store.change("dispatch", writeOverdueJob("a"), change);

    assertThat(diagnoses()).hasSize(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "stopped_at = now()",
        "heartbeat_at = now() - interval '1 day'",
        "drain_requested_at = now()"
      })
  void workerWithAnyVersion_countsWhileItIsLiveAndNotDrained(String end) {
    writeLiveWorker();
    writeOverdueJob("a");
    assertThat(diagnoses()).isEmpty();

    store.database.execute("UPDATE durable.worker SET " + end);

    assertThat(diagnoses()).hasSize(1);
  }

  @Test
  void pausedJobs_areNotReported_butThoseOfOtherScopesAre() {
    start(contract.provider(Provider.named("bank"))).close();
    writeOverdueJob("a");
    for (FlowTarget target :
        List.of(FlowTarget.ofContract(contract.name()), FlowTarget.ofProvider("bank"))) {
      store.operator().flow().pause(target, AUDIT);
      assertThat(diagnoses()).as("%s", target).isEmpty();
      store.operator().flow().resume(target, AUDIT);
    }
    store.operator().flow().pause(FlowTarget.ofScope("a"), AUDIT);
    assertThat(diagnoses()).isEmpty();

    writeOverdueJob("b");

    assertThat(diagnoses()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          next_at = now() - interval '6 minutes'                | 1
          clock_offset = interval '70 days'                     | 1
          next_at = now() - interval '2 minutes'                | 0
          next_at = now() - interval '6 minutes', paused = true | 0
          """)
  void schedules_areReportedOncePerContract_ifOverdue(String change, int expected) {
    writeSchedules(change);

    assertThat(diagnoses("Schedules of " + contract.name())).hasSize(expected);
  }

  @Test
  void overdueSchedules_areAlsoReportedBesideAWorker_withAnotherFix() {
    writeLiveWorker();
    writeSchedules("next_at = now() - interval '6 minutes'");
    assertThat(diagnoses()).isEmpty();
    assertThat(diagnoses("Schedules of " + contract.name()))
        .singleElement()
        .satisfies(diagnosis -> assertThat(diagnosis.fix()).contains("fence schedule list"));

    store.database.execute("UPDATE durable.worker SET drain_requested_at = now()");

    assertThat(diagnoses())
        .singleElement()
        .satisfies(diagnosis -> assertThat(diagnosis.fix()).contains("fence workers resume"));
  }

  @Test
  void overdueSchedules_areReportedWhileTheyWaitForARetry() {
    writeSchedules("clock_offset = interval '70 days', payload_format = 'unknown'");
    store.worker(contract, WorkerFixture.succeeding()).runOnce(10, Duration.ofMinutes(1));
    assertThat(store.operator().schedules().list("", 10))
        .extracting(ScheduleView::status)
        .containsExactly(ScheduleView.Status.FAILING, ScheduleView.Status.FAILING);

    assertThat(diagnoses("Schedules of " + contract.name())).hasSize(1);
  }

  private void writeSchedules(String change) {
    for (String name : List.of("a", "b")) {
      store.queue().schedule(Schedule.every(Duration.ofDays(1), contract.request(name, "x")));
    }
    store.database.execute("UPDATE durable.schedule SET " + change);
    store.database.execute("UPDATE durable.schedule SET due_at = next_at - clock_offset");
  }

  private void writeLiveWorker() {
    start(contract.version(2)).close();
    store.database.execute(
        "UPDATE durable.worker SET stopped_at = NULL, heartbeat_interval = interval '1 hour'");
  }

  private UUID writeOverdueJob(String scope) {
    return WorkRows.of(store.database, contract)
        .in(scope)
        .due("now() - interval '6 minutes'")
        .write();
  }

  private Worker start(WorkContract<String, String> registered) {
    Worker worker = store.worker(registered, WorkerFixture.succeeding()).start();
    WorkerFixture.untilHealthy(worker);
    return worker;
  }

  private List<Diagnosis> diagnoses() {
    return diagnoses("no live worker");
  }

  private List<Diagnosis> diagnoses(String text) {
    return store.workStore().diagnose(Duration.ofHours(1)).stream()
        .filter(diagnosis -> diagnosis.message().contains(text))
        .toList();
  }
}
