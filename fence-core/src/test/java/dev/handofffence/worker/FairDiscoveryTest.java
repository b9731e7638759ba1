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

/** A tenant with much that is due first, or urgent, does not keep others from their turn. */
@Timeout(300)
class FairDiscoveryTest {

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
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(1, definition);
    flood(definition, 5);
    List<UUID> quiet = accept(definition, QUIET, 3);

    worker.runOnce(16, Duration.ofMinutes(5));

    assertThat(quiet).allMatch(FairDiscoveryTest::hasSucceeded);
  }

  @Test
  void floodOfUrgentWork_doesNotStarveAnotherScope() {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(4, definition);
    flood(definition, 9);
    UUID quiet = store.enqueue(QUIET, definition, r -> r.priority(0));

    worker.runOnce(8, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairDiscoveryTest::hasSucceeded);
  }

  @Test
  void floodedContract_doesNotStarveAnother() {
    var flooded = Store.definition(ProviderSafety.IDEMPOTENT);
    var other = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(1, flooded, other);
    flood(flooded, 5);
    List<UUID> quiet = accept(other, "flood", 3);

    worker.runOnce(16, Duration.ofMinutes(5));

    assertThat(quiet).allMatch(FairDiscoveryTest::hasSucceeded);
  }

  @Test
  void expiredLeaseBehindAFlood_isRecovered() throws SQLException {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(1, definition);
    UUID lost = store.enqueue(Store.SCOPE, definition, r -> r.priority(0));
    store.lease(Store.SCOPE, lost, UUID.randomUUID());
    store.expireLease(lost);
    flood(definition, 5);

    assertThat(worker.runOnce(8, Duration.ofMinutes(5)).retried()).isEqualTo(1);

    assertThat(store.permits(lost)).startsWith("unresolved");
  }

  /** Each pass goes on where the one before it ended. */
  @Test
  void everyScope_getsItsTurn_overManyPasses() {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(4, definition);
    flood(definition, 5);
    List<UUID> quiet =
        IntStream.range(0, 60).mapToObj(n -> accept(definition, "one-" + n, 1).get(0)).toList();

    IntStream.range(0, 40).forEach(n -> worker.runOnce(4, Duration.ofMinutes(5)));

    assertThat(quiet).allMatch(FairDiscoveryTest::hasSucceeded);
  }

  @Test
  void scopesWithNothingDueYet_doNotHoldUpTheTurns() {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(1, definition);
    flood(definition, 5);
    WorkRows.of(store.database, definition)
        .inScopes("'later-' || n")
        .priority(9)
        .due("now() + interval '1 hour'")
        .write(500);
    UUID quiet = accept(definition, QUIET, 1).get(0);

    worker.runOnce(40, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairDiscoveryTest::hasSucceeded);
  }

  @Test
  void dueWork_behindUrgentWorkOfItsScopeThatIsNotDueYet_hasItsTurn() {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(1, definition);
    flood(definition, 5);
    for (int priority : List.of(9, 7, 6)) {
      WorkRows.of(store.database, definition)
          .inScopes("'quiet'")
          .priority(priority)
          .due("now() + interval '1 hour'")
          .write(20);
    }
    UUID quiet = store.enqueue(QUIET, definition, r -> r.priority(0));

    worker.runOnce(8, Duration.ofMinutes(5));

    assertThat(quiet).matches(FairDiscoveryTest::hasSucceeded);
  }

  /** Turns are for those who would wait; what goes first still has half of the places. */
  @Test
  void urgentWork_goesFirst_whoeverElseHasATurn() {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(2, definition);
    flood(definition, 5, "'flood-' || n % 20");
    UUID urgent = store.enqueue("urgent", definition, r -> r.priority(9));

    worker.runOnce(2, Duration.ofMinutes(5));

    assertThat(urgent).matches(FairDiscoveryTest::hasSucceeded);
  }

  /** What another session has locked stays at the head of its lane, and is tried in vain. */
  @ParameterizedTest
  @ValueSource(ints = {4, 12})
  void lockedHeadOfALane_doesNotHideTheRestOfIt(int lockedWorks) throws SQLException {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(1, definition);
    flood(definition, 5);
    List<UUID> head = accept(definition, QUIET, lockedWorks);
    UUID behind = store.enqueue(QUIET, definition, r -> r.priority(0));

    whileLocked(head, () -> worker.runOnce(400, Duration.ofMinutes(5)));

    assertThat(behind).matches(FairDiscoveryTest::hasSucceeded);
  }

  @Test
  void expiredLeases_ofLockedWorks_doNotHideAnother() throws SQLException {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    Worker.Builder worker = runtime(1, definition);
    flood(definition, 5);
    List<UUID> lost =
        IntStream.range(0, 6)
            .mapToObj(n -> store.enqueue(Store.SCOPE, definition, r -> r.priority(0)))
            .toList();
    lost.forEach(work -> store.lease(Store.SCOPE, work, UUID.randomUUID()));
    lost.forEach(store::expireLease);

    whileLocked(lost.subList(0, 5), () -> worker.runOnce(8, Duration.ofMinutes(5)));

    assertThat(store.permits(lost.get(5))).startsWith("unresolved");
  }

  private static void whileLocked(List<UUID> works, Runnable action) throws SQLException {
    try (CallerSession session = CallerSession.open(store.database.superuser())) {
      for (UUID work : works) {
        session.execute("SELECT FROM durable.dispatch WHERE work_id = '" + work + "' FOR UPDATE");
      }
      action.run();
    }
  }

  @SafeVarargs
  private static Worker.Builder runtime(
      int concurrency, WorkContract<String, String>... definitions) {
    Worker.Builder builder = store.builder().concurrency(concurrency);
    for (WorkContract<String, String> definition : definitions) {
      builder.register(Body.executor(definition, WorkerFixture.succeeding()));
    }
    return builder;
  }

  /** All of it was due before whatever a test accepts. */
  private static void flood(WorkContract<String, String> definition, int priority) {
    flood(definition, priority, "'flood'");
  }

  private static void flood(WorkContract<String, String> definition, int priority, String scope) {
    WorkRows.of(store.database, definition)
        .inScopes(scope)
        .priority(priority)
        .due("now() - interval '1 hour' + n * interval '1 millisecond'")
        .write(FLOOD);
  }

  private static List<UUID> accept(
      WorkContract<String, String> definition, String scope, int works) {
    return IntStream.range(0, works)
        .mapToObj(n -> store.enqueue(scope, definition, r -> r))
        .toList();
  }

  private static boolean hasSucceeded(UUID work) {
    return store.state(work).equals("succeeded");
  }
}
