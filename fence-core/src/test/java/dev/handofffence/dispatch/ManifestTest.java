package dev.handofffence.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Limit;
import dev.handofffence.Outcome;
import dev.handofffence.Problem;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs two versions of an application that declare different schedules and providers. */
@Timeout(300)
@Tag("slow")
class ManifestTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration DAY = Duration.ofDays(1);
  private static final AuditInfo AUDIT = AuditInfo.reason("incident");
  private static final Provider SLOW = Provider.named("stripe").limit(Limit.concurrency(1));
  private static final Provider FAST = Provider.named("stripe").limit(Limit.rate(9, DAY));

  @AutoClose private final Store store = new Store();
  private final WorkOperator operator = store.operator();
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.PROVIDER_KEYED);
  private final Instant firstRunAt = Instant.now().plus(Duration.ofHours(12));
  private final List<String> charges = new CopyOnWriteArrayList<>();
  private final List<Worker> workers = new ArrayList<>();

  @AfterEach
  void stopWorkers() {
    workers.forEach(Worker::close);
  }

  @Test
  void oldInstanceThatRestartsDuringARollout_doesNotLeaveTheOldPrice() {
    Worker old = start(contract, daily("old"));
    awaitSchedule();
    Worker next = start(contract, daily("new"));
    awaitDisagreement(next, "schedule billing");
    assertThat(diagnoses()).anyMatch(text -> text.contains("configuration of schedule billing by"));
    Worker restarted = start(contract, daily("old"));
    old.close();
    advanceDays(1);
    until(() -> charges.size() == 1);

    restarted.close();
    advanceDays(1);

    until(() -> charges.size() == 2 && next.health().problem().isEmpty());
    assertThat(charges).containsExactly("old", "new");
    assertThat(diagnoses()).noneMatch(text -> text.contains("configuration of"));
  }

  @Test
  void oldInstanceThatStartsAfterTheRollout_changesNothing() {
    start(contract, daily("new"));
    awaitSchedule();

    awaitDisagreement(start(contract, daily("old")), "schedule billing");
    advanceDays(1);
    builder(contract, daily("old")).runOnce(1, TIMEOUT);

    until(() -> !charges.isEmpty());
    assertThat(charges).containsExactly("new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"stops", "crashes", "is drained"})
  void canaryWithANewContractVersion_givesWay(String end) {
    var version2 = contract.version(2);
    Worker canary =
        start(
            version2,
            Schedule.every(DAY, version2.request("billing", "new")).startingAt(firstRunAt));
    awaitSchedule();
    UUID canaryId = operator.workers().list().get(0).workerId();
    awaitDisagreement(start(contract, daily("old")), "schedule billing");

    if (end.equals("is drained")) {
      operator.workers().drain(canaryId, AuditInfo.reason("test"));
      until(() -> canary.health().state() == WorkerHealth.State.DRAINING);
    } else {
      canary.close();
    }
    if (end.equals("crashes")) {
      store.database.execute(
          "UPDATE durable.worker SET stopped_at = NULL, heartbeat_at = now() - interval '61 s' WHERE worker_id = '%s'"
              .formatted(canaryId));
    }
    advanceDays(1);

    until(() -> charges.equals(List.of("old")));
  }

  /** The daily runs of three days are missed. Meanwhile, another worker may be running. */
  @ParameterizedTest
  @CsvSource({
    "interval, same application, 0",
    "interval, other application, 3",
    "interval, none, 3",
    "calendar, same application, 3"
  })
  void scheduleThatIsDeclaredAgain_skipsOnlyTheTimeItWasSwitchedOff(
      String kind, String meanwhile, int runs) {
    LocalTime time = LocalTime.ofInstant(firstRunAt, ZoneOffset.UTC).withNano(0);
    Schedule schedule =
        kind.equals("calendar")
            ? Schedule.daily(time, "UTC", contract.request("billing", "a"))
            : daily("a");
    Worker before = start(contract, schedule);
    awaitSchedule();
    before.close();
    Worker other =
        start(
            meanwhile.startsWith("other")
                ? Store.testContract(ProviderSafety.IDEMPOTENT)
                : contract);
    if (meanwhile.equals("none")) {
      other.close();
    }
    store.database.execute(
        """
        UPDATE durable.worker
        SET started_at = started_at - interval '72 hours', stopped_at = stopped_at - interval '72 hours'
        """);
    advanceDays(3);

    start(contract, schedule);

    until(() -> view().status() == ScheduleView.Status.ACTIVE && charges.size() == runs);
    assertThat(view().skippedRuns()).isEqualTo(3 - runs);
    assertThat(view().warning().filter(text -> text.contains("no worker declared")).isPresent())
        .isEqualTo(runs == 0);
  }

  @Test
  void renamedDeclaration_runsOnceWhileBothVersionsOverlap_andKeepsItsPause() {
    Worker old = start(contract, daily("old"));
    awaitSchedule();
    Schedule renamed = Schedule.every(DAY, contract.request("plan", "new")).startingAt(firstRunAt);
    awaitDisagreement(start(contract, renamed.renamedFrom("billing")), "schedule billing");
    advanceDays(1);
    until(() -> charges.size() == 1);
    operator.schedules().pause("default", "billing", AUDIT);

    old.close();
    until(() -> view().name().equals("plan"));

    assertThat(operator.schedules().list("", 10))
        .extracting(ScheduleView::status)
        .containsExactly(ScheduleView.Status.PAUSED);
    assertThat(charges).containsExactly("old");
  }

  @Test
  void scheduleThatALiveWorkerDeclares_cannotBeDeleted() {
    Worker worker = start(contract, daily("a"));
    awaitSchedule();

    assertThatThrownBy(() -> operator.schedules().delete("default", "billing", AUDIT))
        .hasMessageContaining("DUR171");
    worker.close();
    assertThat(operator.schedules().delete("default", "billing", AUDIT)).isTrue();
  }

  @Test
  void scheduleThatIsStoredAsData_isNotReplacedByADeclaration() {
    store.queue().schedule(daily("data"));
    awaitDisagreement(start(contract, daily("code")), "schedule billing");
    assertThat(diagnoses()).anyMatch(text -> text.contains("configuration of schedule billing"));

    operator.schedules().delete("default", "billing", AUDIT);

    awaitSchedule();
    assertThat(view().isDeclared()).isTrue();
  }

  @Test
  void providerLimit_belongsToTheLiveWorkers() {
    Worker old = start(contract.provider(SLOW));
    Worker next = start(contract.provider(FAST));
    awaitDisagreement(next, "provider stripe");
    assertThat(diagnoses()).anyMatch(text -> text.contains("configuration of provider stripe"));
    assertThat(limits()).containsExactly(entry("stripe", SLOW.limit()));

    old.close();
    until(() -> next.health().problem().isEmpty());
    builder(contract.provider(SLOW)).runOnce(1, TIMEOUT);

    assertThat(limits()).containsExactly(entry("stripe", FAST.limit()));
  }

  @Test
  void providerOfARolledBackCanary_isRemoved() {
    start(contract);
    Worker canary = start(contract.provider(SLOW));
    assertThat(limits()).containsKey("stripe");
    awaitDisagreement(start(contract), "contract " + contract.name());

    canary.close();

    until(() -> limits().isEmpty());
  }

  @ParameterizedTest
  @CsvSource({"pause, stripe", "pause, default", "limit, stripe", "limit, default"})
  void contractThatMovesToAnotherProvider_keepsTheOperatorsSetting(String setting, String from) {
    boolean hasProvider = from.equals("stripe");
    builder(hasProvider ? contract.provider(SLOW) : contract).runOnce(1, TIMEOUT);
    store.enqueue(contract);
    store.enqueue(contract);
    FlowTarget old = FlowTarget.ofProvider(hasProvider ? "stripe" : contract.name());
    if (setting.equals("pause")) {
      operator.flow().pause(old, AUDIT);
    } else {
      operator.flow().overrideLimit(old, Limit.rate(1, DAY), AUDIT);
    }

    Worker worker = start(contract.provider(Provider.named("adyen")));
    awaitDisagreement(worker, "contract " + contract.name());
    builder(contract.provider(Provider.named("adyen"))).runOnce(2, TIMEOUT);
    assertThat(charges).hasSizeLessThan(setting.equals("pause") ? 1 : 2);

    operator.flow().resume(old, AUDIT);
    operator.flow().resetLimit(old, AUDIT);
    until(() -> limits().containsKey("adyen"));
  }

  private Schedule daily(String price) {
    return Schedule.every(DAY, contract.request("billing", price))
        .startingAt(firstRunAt)
        .catchUp(Schedule.CatchUp.ALL);
  }

  private Worker.Builder builder(WorkContract<String, String> version, Schedule... schedules) {
    Body<String, String> charge =
        work ->
            work.handOff(tx -> true)
                .thenSend(key -> {
                  charges.add(work.payload());
                  return Outcome.applied("paid");
                });
    return store.builder().register(Application.definition(version, charge)).schedule(schedules);
  }

  private Worker start(WorkContract<String, String> version, Schedule... schedules) {
    Worker worker = WorkerFixture.fastPolling(builder(version, schedules)).start();
    workers.add(worker);
    until(() -> worker.health().isHealthy());
    return worker;
  }

  private static void awaitDisagreement(Worker worker, String subject) {
    until(() -> worker.health().detail().orElse("").contains(subject));
    assertThat(worker.health().problem()).contains(Problem.CONFIGURATION_NOT_IN_EFFECT);
    assertThat(worker.health().isHealthy()).isTrue();
  }

  private void awaitSchedule() {
    until(() -> !operator.schedules().list("", 1).isEmpty());
  }

  private ScheduleView view() {
    return operator.schedules().list("", 1).get(0);
  }

  private Map<String, Limit> limits() {
    return operator.flow().providers().stream()
        .collect(Collectors.toMap(ProviderView::name, ProviderView::limit));
  }

  private List<String> diagnoses() {
    return WorkStore.of(store.database.pool(DurableDatabase.OPERATOR))
        .diagnose(Duration.ofHours(1))
        .stream()
        .map(WorkStore.Diagnosis::message)
        .toList();
  }

  private void advanceDays(int days) {
    store.database.execute(
        "UPDATE durable.schedule SET clock_offset = clock_offset + t, due_at = due_at - t FROM make_interval(hours => %d) t"
            .formatted(24 * days));
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(50)).until(condition);
  }
}
