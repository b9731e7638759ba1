package dev.handofffence.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.fixture.WorkerFixture;
import dev.handofffence.worker.RunResult;
import dev.handofffence.worker.Worker;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a scope with a large or high-priority backlog does not starve other scopes. Most tests
 * insert a large backlog in one scope, and check that a {@code runOnce} call with a small job limit
 * still runs the few jobs of another scope.
 */
@Timeout(300)
class FairSchedulingTest {

  private static final int BACKLOG_SIZE = 2_000;
  private static final String QUIET_SCOPE = "quiet";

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
  void scopeWithALargeBacklog_doesNotStarveAnother() {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    insertBacklog(contract, 5);
    List<UUID> quiet = enqueue(contract, QUIET_SCOPE, 3);

    worker.runOnce(16, Duration.ofMinutes(5));

    assertThat(quiet).allMatch(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void highPriorityBacklog_doesNotStarveAnotherScope() {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(4, contract);
    insertBacklog(contract, 9);
    UUID quiet = store.enqueue(QUIET_SCOPE, contract, r -> r.priority(0));

    worker.runOnce(8, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void contractWithALargeBacklog_doesNotStarveAnother() {
    var backlogged = Store.testContract(ProviderSafety.IDEMPOTENT);
    var other = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, backlogged, other);
    insertBacklog(backlogged, 5);
    List<UUID> quiet = enqueue(other, "flood", 3);

    worker.runOnce(16, Duration.ofMinutes(5));

    assertThat(quiet).allMatch(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void expiredLease_isRecoveredDespiteALargeBacklog() throws SQLException {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    UUID lost = store.enqueue(Store.SCOPE, contract, r -> r.priority(0));
    store.lease(lost, UUID.randomUUID());
    store.expireLease(lost);
    insertBacklog(contract, 5);

    assertThat(worker.runOnce(8, Duration.ofMinutes(5)).retried()).isEqualTo(1);

    assertThat(store.permits(lost)).startsWith("unknown");
  }

  /**
   * One {@code runOnce} call is too short to serve all scopes, so each call must continue the
   * round-robin where the previous call stopped.
   */
  @Test
  void everyScope_isServedAcrossRunOnceCalls() {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(4, contract);
    insertBacklog(contract, 5);
    List<UUID> quiet =
        IntStream.range(0, 60).mapToObj(n -> enqueue(contract, "one-" + n, 1).get(0)).toList();

    IntStream.range(0, 40).forEach(n -> worker.runOnce(4, Duration.ofMinutes(5)));

    assertThat(quiet).allMatch(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void scopesWithOnlyFutureJobs_doNotDelayOthers() {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    insertBacklog(contract, 5);
    WorkRows.of(store.database, contract)
        .inScopes("'later-' || n")
        .priority(9)
        .due("now() + interval '1 hour'")
        .write(500);
    UUID quiet = enqueue(contract, QUIET_SCOPE, 1).get(0);

    worker.runOnce(40, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void futureHighPriorityJobs_doNotHideDueJobs() {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    insertBacklog(contract, 5);
    for (int priority : List.of(9, 7, 6)) {
      WorkRows.of(store.database, contract)
          .inScopes("'quiet'")
          .priority(priority)
          .due("now() + interval '1 hour'")
          .write(20);
    }
    UUID quiet = store.enqueue(QUIET_SCOPE, contract, r -> r.priority(0));

    worker.runOnce(8, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void highPriorityJob_isClaimedFirstAcrossScopes() {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(2, contract);
    insertBacklog(contract, 5, "'flood-' || n % 20");
    UUID urgent = store.enqueue("urgent", contract, r -> r.priority(9));

    worker.runOnce(2, Duration.ofMinutes(5));

    assertThat(urgent).matches(FairSchedulingTest::hasSucceeded);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 12})
  @Tag("slow")
  void lockedJobs_doNotHideTheRestOfTheirScope(int lockedJobs) throws SQLException {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    insertBacklog(contract, 5);
    List<UUID> locked = enqueue(contract, QUIET_SCOPE, lockedJobs);
    UUID unlocked = store.enqueue(QUIET_SCOPE, contract, r -> r.priority(0));

    whileLocked(locked, () -> worker.runOnce(400, Duration.ofMinutes(5)));

    assertThat(unlocked).matches(FairSchedulingTest::hasSucceeded);
  }

  @Test
  void lockedExpiredLeases_doNotBlockRecoveryOfOthers() throws SQLException {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = newWorker(1, contract);
    insertBacklog(contract, 5);
    List<UUID> lost =
        IntStream.range(0, 6)
            .mapToObj(n -> store.enqueue(Store.SCOPE, contract, r -> r.priority(0)))
            .toList();
    lost.forEach(work -> store.lease(work, UUID.randomUUID()));
    lost.forEach(store::expireLease);

    whileLocked(lost.subList(0, 5), () -> worker.runOnce(8, Duration.ofMinutes(5)));

    assertThat(store.permits(lost.get(5))).startsWith("unknown");
  }

  @Test
  void ownRetryPolicy_doesNotAffectPriority() {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    enqueue(contract, QUIET_SCOPE, 10);
    List<UUID> urgent =
        IntStream.range(0, 10)
            .mapToObj(n ->
                store.enqueue(
                    QUIET_SCOPE, contract, r -> r.priority(9).retryPolicy(Store.LONG_BACKOFF)))
            .toList();

    newWorker(4, contract).runOnce(10, Duration.ofMinutes(5));

    assertThat(urgent).allMatch(FairSchedulingTest::hasSucceeded);
  }

  @ParameterizedTest
  @CsvSource({"1, false", "32, false", "32, true"})
  void scopeWithManyRetryPolicies_getsNoMoreTurns(int concurrency, boolean hasLimit) {
    var plain = Store.testContract(ProviderSafety.IDEMPOTENT);
    var contract =
        hasLimit
            ? plain.provider(Provider.named(plain.name()).limit(Limit.concurrency(100)))
            : plain;
    store
        .queue()
        .scope("flood")
        .enqueueAllAndCommit(
            IntStream.range(0, 120)
                .mapToObj(
                    n -> Store.request(contract).retryPolicy(RetryPolicy.maxAttempts(1 + n % 12)))
                .toList());
    List<UUID> quiet = enqueue(contract, QUIET_SCOPE, 20);

    RunResult result = newWorker(concurrency, contract).runOnce(20, Duration.ofMinutes(5));

    assertThat(result.succeeded()).isEqualTo(20);
    assertThat(quiet).filteredOn(FairSchedulingTest::hasSucceeded).hasSize(10);
  }

  @Test
  void retryPoliciesOfOneScope_takeTurns() {
    var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
    enqueue(contract.retryPolicy(Store.LONG_BACKOFF), QUIET_SCOPE, 6);
    List<UUID> others = enqueue(contract, QUIET_SCOPE, 6);

    newWorker(1, contract).runOnce(6, Duration.ofMinutes(5));

    assertThat(others).filteredOn(FairSchedulingTest::hasSucceeded).hasSize(3);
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

  /**
   * Inserts a backlog in the scope "flood". Its jobs have earlier due times than the jobs that the
   * test enqueues.
   */
  private static void insertBacklog(WorkContract<String, String> contract, int priority) {
    insertBacklog(contract, priority, "'flood'");
  }

  private static void insertBacklog(
      WorkContract<String, String> contract, int priority, String scopeSql) {
    WorkRows.of(store.database, contract)
        .inScopes(scopeSql)
        .priority(priority)
        .due("now() - interval '1 hour' + n * interval '1 millisecond'")
        .write(BACKLOG_SIZE);
  }

  private static List<UUID> enqueue(WorkContract<String, String> contract, String scope, int jobs) {
    return IntStream.range(0, jobs).mapToObj(n -> store.enqueue(scope, contract, r -> r)).toList();
  }

  private static boolean hasSucceeded(UUID work) {
    return store.state(work).equals("succeeded");
  }
}
