package dev.handofffence.surface;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.RunResult;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.jooq.DSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * However a Work ends, its application is told exactly once, in one transaction with its writes.
 */
@Timeout(300)
class CompletionCallbackTest {

  /** Failures of a whole pass: a slow one tells an end again a second later. */
  private static final int ALL = 1_000;

  private static Application application;

  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final AtomicInteger failures = new AtomicInteger();

  @BeforeAll
  static void open() {
    application = new Application();
  }

  @AfterAll
  static void close() {
    application.close();
  }

  /** Sends, and writes down each end that it is told of. */
  private class Telling
      implements WorkExecutor<String, String>, WorkCompletionHandler<String, String> {

    private final WorkContract<String, String> contract;
    private volatile WorkExit<String> exit;

    Telling(ProviderSafety safety, WorkExit<String> exit) {
      this.contract = Application.contract(safety).notifyOnCompletion();
      this.exit = exit;
    }

    @Override
    public WorkContract<String, String> contract() {
      return contract;
    }

    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) {
      WorkExit<String> sent = work.handOff(tx -> true).thenSend(application::send);
      return exit instanceof WorkExit.Succeeded ? sent : exit;
    }

    @Override
    public void onCompletion(DSLContext tx, Work<String, String> work) throws Exception {
      String end = work.state() + " " + work.result().or(work::code).orElse("");
      calls.add(end);
      tx.connection(
          connection -> {
            try (var statement = connection.createStatement()) {
              statement.execute(
                  "INSERT INTO app.marker VALUES ('%s %s')".formatted(work.id(), end.strip()));
            }
          });
      if (failures.getAndDecrement() > 0) {
        throw new IllegalStateException("the application's table is locked");
      }
    }
  }

  @Test
  void success_isToldOnceWithItsResult() {
    Telling executor = new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.succeeded("sent"));
    UUID work = application.store.enqueue(executor.contract);

    assertThat(run(executor).finished()).isEqualTo(1);
    run(executor);

    assertThat(told(work)).containsExactly("SUCCEEDED sent");
  }

  @Test
  void failure_isToldOnceWithItsCode() {
    Telling executor =
        new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.failedWithoutEffect("card_declined"));
    UUID work = application.store.enqueue(executor.contract);

    run(executor);
    run(executor);

    assertThat(told(work)).containsExactly("FAILED card_declined");
  }

  @Test
  void cancellation_isTold() {
    Telling executor = new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.succeeded("sent"));
    String key = "canceled";
    UUID work = accept(executor, request -> executor.contract.request(key, "a note"));

    application.queue().cancel(executor.contract, key);
    run(executor);
    run(executor);

    assertThat(told(work)).singleElement().asString().startsWith("CANCELED");
  }

  @Test
  void deadlineThatPasses_isTold() {
    Telling executor = new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.succeeded("sent"));
    UUID work = application.store.enqueue(executor.contract);

    application.store.passDeadline(work);
    run(executor);
    run(executor);

    assertThat(told(work)).singleElement().asString().startsWith("FAILED");
  }

  @Test
  void decisionOfAPerson_isTold() {
    Telling executor = new Telling(ProviderSafety.MANUAL_RESOLUTION, WorkExit.ambiguous("lost"));
    UUID work = application.store.enqueue(executor.contract);
    run(executor);
    assertThat(told(work)).as("a suspension is no end").isEmpty();

    operator().resolve(WorkFilter.byId(work), Evidence.applied("ch_17"), because());
    run(executor);
    run(executor);

    assertThat(told(work)).containsExactly("SUCCEEDED ch_17");
  }

  @Test
  void endInADisabledScope_isTold() {
    Telling executor = new Telling(ProviderSafety.MANUAL_RESOLUTION, WorkExit.ambiguous("lost"));
    String scope = Store.newScope();
    UUID work = application.store.enqueue(scope, executor.contract, request -> request);
    run(executor);

    operator().disableScope(scope, because());
    operator().resolve(WorkFilter.byId(work), Evidence.applied("ch_18"), because());
    run(executor);
    run(executor);

    assertThat(told(work)).containsExactly("SUCCEEDED ch_18");
  }

  /** A provider that it calls would be called twice. */
  @Test
  void listenerThatThrows_isToldAgainAndItsWritesAreTakenBack() {
    Telling executor = new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.succeeded("sent"));
    UUID work = application.store.enqueue(executor.contract);
    failures.set(ALL);

    run(executor);
    int failed = calls.size();
    assertThat(failed).isPositive();
    assertThat(told(work)).isEmpty();
    failures.set(0);
    makeNoticesDue("0");
    run(executor);
    run(executor);

    assertThat(calls).hasSize(failed + 1);
    assertThat(told(work)).containsExactly("SUCCEEDED sent");
  }

  @Test
  void workThatRunsAgainAfterAFailure_isToldAgain() {
    Telling executor =
        new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.failedWithoutEffect("no_money"));
    UUID work = application.store.enqueue(executor.contract);
    run(executor);

    executor.exit = WorkExit.succeeded("sent");
    operator().retry(WorkFilter.byId(work), because());
    run(executor);
    run(executor);

    assertThat(told(work)).containsExactlyInAnyOrder("FAILED no_money", "SUCCEEDED sent");
  }

  /** The notice of the failure is due after the success was told. */
  @Test
  void endThatCouldNotBeTold_isNotToldAfterALaterOne() {
    Telling executor =
        new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.failedWithoutEffect("no_money"));
    UUID work = application.store.enqueue(executor.contract);
    failures.set(ALL);
    run(executor);
    failures.set(0);
    makeNoticesDue("1 day");

    executor.exit = WorkExit.succeeded("sent");
    operator().retry(WorkFilter.byId(work), because());
    run(executor);
    makeNoticesDue("0");
    run(executor);

    assertThat(told(work)).containsExactly("SUCCEEDED sent");
  }

  /** The second worker neither tells of it as well, nor waits until the first one has. */
  @Test
  void workersThatTellAtATime_tellOnce() throws Exception {
    CountDownLatch telling = new CountDownLatch(1);
    CountDownLatch mayEnd = new CountDownLatch(1);
    Telling executor =
        new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.succeeded("sent")) {
          @Override
          public void onCompletion(DSLContext tx, Work<String, String> work) throws Exception {
            super.onCompletion(tx, work);
            telling.countDown();
            mayEnd.await();
          }
        };
    UUID work = application.store.enqueue(executor.contract);
    Background<RunResult> first = Background.start(() -> run(executor));
    telling.await();

    assertThat(run(executor).stoppedBy()).isEmpty();

    assertThat(calls).hasSize(1);
    mayEnd.countDown();
    first.result();
    assertThat(told(work)).containsExactly("SUCCEEDED sent");
  }

  @Test
  void workThatIsAcceptedAtTheEnd_isTheNextOfAChain() {
    WorkContract<String, String> next = Application.contract(ProviderSafety.IDEMPOTENT);
    Telling executor =
        new Telling(ProviderSafety.PROVIDER_KEYED, WorkExit.succeeded("sent")) {
          @Override
          public void onCompletion(DSLContext tx, Work<String, String> work) throws Exception {
            application
                .queue()
                .in(tx.configuration())
                .enqueue(next.request("after-" + work.key(), "a receipt"));
            super.onCompletion(tx, work);
          }
        };
    failures.set(ALL);
    accept(executor, request -> executor.contract.request("chained", "a note"));

    run(executor);
    failures.set(0);
    assertThat(application.queue().find(next, "after-chained")).isEmpty();
    makeNoticesDue("0");
    run(executor);

    assertThat(application.queue().find(next, "after-chained")).isPresent();
  }

  private static UUID accept(Telling executor, UnaryOperator<WorkRequest<String, String>> request) {
    return application.store.enqueue(Store.SCOPE, executor.contract, request);
  }

  private static RunResult run(Telling executor) {
    return application.worker(executor).runOnce(100, Duration.ofMinutes(5));
  }

  private static WorkOperator operator() {
    return WorkOperator.of(application.store.database.operator());
  }

  private static AuditInfo because() {
    return AuditInfo.reason("the provider has said so");
  }

  /** Lets what could not be told be tried again after this time. */
  private static void makeNoticesDue(String after) {
    application.store.database.execute(
        "UPDATE durable.completion_event SET due_at = clock_timestamp() + interval '%s'"
            .formatted(after));
  }

  /** Returns what the application has written about the ends of a Work. */
  private static List<String> told(UUID work) {
    String notes =
        application.store.database.queryValue(
            "SELECT coalesce(string_agg(substr(note, 38), ','), '') FROM app.marker WHERE note LIKE '%s%%'"
                .formatted(work));
    return notes.isEmpty() ? List.of() : List.of(notes.split(",", -1));
  }
}
