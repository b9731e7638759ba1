package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A scope with a large or high-priority backlog does not starve other scopes. */
@Timeout(300)
class FairSchedulingTest {

  private static final int FLOOD = 2_000;
  private static final String QUIET = "quiet";

  private static Store store;

  @BeforeAll
  static void open() {
    store = new Store();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @Test
  void floodedScope_doesNotStarveAnother() {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    flood(contract, 5);
    List<UUID> quiet = enqueue(contract, QUIET, 3);

    worker.runOnce(16, Duration.ofMinutes(5));

    assertThat(quiet).allMatch(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void highPriorityBacklog_doesNotStarveAnotherScope() {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(4, contract);
    flood(contract, 9);
    UUID quiet = store.enqueue(QUIET, contract, r -> r.priority(0));

    worker.runOnce(8, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void floodedContract_doesNotStarveAnother() {
    var flooded = Store.definition(ProviderSafety.IDEMPOTENT);
    var other = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, flooded, other);
    flood(flooded, 5);
    List<UUID> quiet = enqueue(other, "flood", 3);

    worker.runOnce(16, Duration.ofMinutes(5));

    assertThat(quiet).allMatch(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void expiredLeaseBehindAFlood_isRecovered() throws SQLException {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    UUID lost = store.enqueue(Store.SCOPE, contract, r -> r.priority(0));
    store.lease(Store.SCOPE, lost, UUID.randomUUID());
    store.expireLease(lost);
    flood(contract, 5);

    assertThat(worker.runOnce(8, Duration.ofMinutes(5)).retried()).isEqualTo(1);

    assertThat(store.permits(lost)).startsWith("unresolved");
  }

  /** Each run continues from the previous run's round-robin position. */
  @Test
  void everyScope_isServedAcrossRuns() {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(4, contract);
    flood(contract, 5);
    List<UUID> quiet =
        IntStream.range(0, 60).mapToObj(n -> enqueue(contract, "one-" + n, 1).get(0)).toList();

    IntStream.range(0, 40).forEach(n -> worker.runOnce(4, Duration.ofMinutes(5)));

    assertThat(quiet).allMatch(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void scopesWithOnlyFutureJobs_doNotDelayOthers() {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    flood(contract, 5);
    WorkRows.of(store.database, contract)
        .inScopes("'later-' || n")
        .priority(9)
        .due("now() + interval '1 hour'")
        .write(500);
    UUID quiet = enqueue(contract, QUIET, 1).get(0);

    worker.runOnce(40, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void futureHighPriorityJobs_doNotHideDueJobs() {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    flood(contract, 5);
    for (int priority : List.of(9, 7, 6)) {
      WorkRows.of(store.database, contract)
          .inScopes("'quiet'")
          .priority(priority)
          .due("now() + interval '1 hour'")
          .write(20);
    }
    UUID quiet = store.enqueue(QUIET, contract, r -> r.priority(0));

    worker.runOnce(8, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void highPriorityJob_isClaimedFirstAcrossScopes() {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(2, contract);
    flood(contract, 5, "'flood-' || n % 20");
    UUID urgent = store.enqueue("urgent", contract, r -> r.priority(9));

    worker.runOnce(2, Duration.ofMinutes(5));

    assertThat(urgent).matches(FairSchedulingTest::hasSucceeded);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 12})
  void lockedJobs_doNotHideTheRestOfTheirScope(int lockedJobs) throws SQLException {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    flood(contract, 5);
    List<UUID> head = enqueue(contract, QUIET, lockedJobs);
    UUID behind = store.enqueue(QUIET, contract, r -> r.priority(0));

    whileLocked(head, () -> worker.runOnce(400, Duration.ofMinutes(5)));

    assertThat(behind).matches(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void lockedExpiredLeases_doNotBlockRecoveryOfOthers() throws SQLException {
    var contract = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    flood(contract, 5);
    List<UUID> lost =
        IntStream.range(0, 6)
            .mapToObj(n -> store.enqueue(Store.SCOPE, contract, r -> r.priority(0)))
            .toList();
    lost.forEach(work -> store.lease(Store.SCOPE, work, UUID.randomUUID()));
    lost.forEach(store::expireLease);

    whileLocked(lost.subList(0, 5), () -> worker.runOnce(8, Duration.ofMinutes(5)));

    assertThat(store.permits(lost.get(5))).startsWith("unresolved");
  }

  private static void whileLocked(List<UUID> jobs, Runnable action) throws SQLException {
    try (CallerSession session = CallerSession.open(store.database.superuser())) {
      for (UUID work : jobs) {
        session.execute("SELECT FROM durable.dispatch WHERE work_id = '" + work + "' FOR UPDATE");
      }
      action.run();
    }
  }

  @SafeVarargs
  private static Worker.Builder newWorker(
      int concurrency, WorkContract<String, String>... contracts) {
    Worker.Builder builder = store.builder().concurrency(concurrency);
    for (WorkContract<String, String> contract : contracts) {
      builder.register(Body.executor(contract, WorkerFixture.succeeding()));
    }
    return builder;
  }

  /** Inserts a backlog that is due before any job the test enqueues. */
  private static void flood(WorkContract<String, String> contract, int priority) {
    flood(contract, priority, "'flood'");
  }

  private static void flood(WorkContract<String, String> contract, int priority, String scope) {
    WorkRows.of(store.database, contract)
        .inScopes(scope)
        .priority(priority)
        .due("now() - interval '1 hour' + n * interval '1 millisecond'")
        .write(FLOOD);
  }

  private static List<UUID> enqueue(WorkContract<String, String> contract, String scope, int jobs) {
    return IntStream.range(0, jobs).mapToObj(n -> store.enqueue(scope, contract, r -> r)).toList();
  }

  private static boolean hasSucceeded(UUID work) {
    return store.state(work).equals("succeeded");
  }
}
