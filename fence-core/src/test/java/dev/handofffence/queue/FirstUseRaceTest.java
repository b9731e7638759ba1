package dev.handofffence.queue;

import static dev.handofffence.queue.Requests.request;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.queue.Enqueued;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The first use of a scope creates it, and only once. */
class FirstUseRaceTest {

  private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void thirtyTwoConcurrentFirstUses_areAllAcceptedInOneScope() {
    List<OperationResult<Enqueued>> results =
        Together.run(
            32, i -> fixture.acceptance().enqueue(request("c" + i, "k" + i, "payload " + i)));

    assertThat(results).hasSize(32).allMatch(OperationResult::isSuccess);
    assertThat(results).extracting(result -> result.orElseThrow().workId()).doesNotHaveDuplicates();
    assertThat(database.queryValue("SELECT string_agg(scope_id, ',') FROM durable.scope"))
        .isEqualTo("tenant-1");
    assertThat(database.queryValue("SELECT count(*) FROM durable.contract")).isEqualTo("1");
    assertThat(database.queryValue("SELECT count(*) FROM durable.dispatch")).isEqualTo("32");
  }

  @Test
  void thirtyTwoConcurrentFirstUses_inCallersTransactionsAreAllAccepted() {
    List<Boolean> results =
        Together.run(
            32,
            i -> {
              try (CallerSession caller = CallerSession.open(database)) {
                boolean accepted =
                    fixture
                        .acceptance()
                        .enqueue(caller.connection(), request("c" + i, "k" + i, "payload"))
                        .isSuccess();
                caller.commit();
                return accepted;
              }
            });

    assertThat(results).hasSize(32).containsOnly(true);
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("32");
  }

  @Test
  void uncommittedFirstUse_isWaitedForAndJoined() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      fixture.acceptance().enqueue(first.connection(), request("c1", "k1", "one")).orElseThrow();
      int backend = first.backend();
      CompletableFuture<OperationResult<Enqueued>> second =
          Background.supply(() -> fixture.acceptance().enqueue(request("c2", "k2", "two")));
      Waits.untilBlockedBy(database, backend);

      first.commit();
      assertThat(second).succeedsWithin(300, SECONDS).matches(OperationResult::isSuccess);
    }
    assertThat(database.queryValue("SELECT count(*) FROM durable.scope")).isEqualTo("1");
  }

  @Test
  void firstUseThatRollsBack_leavesItToTheNext() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      fixture.acceptance().enqueue(first.connection(), request("c1", "k1", "one")).orElseThrow();
      int backend = first.backend();
      CompletableFuture<OperationResult<Enqueued>> second =
          Background.supply(() -> fixture.acceptance().enqueue(request("c1", "k1", "one")));
      Waits.untilBlockedBy(database, backend);

      first.connection().rollback();
      assertThat(second)
          .succeedsWithin(300, SECONDS)
          .matches(result -> !result.orElseThrow().isDuplicate());
    }
  }

  @Test
  void scopeThatIsDisabledMeanwhile_isJudgedAfterTheWait() throws SQLException {
    fixture.acceptance().enqueue(request("c1", "k1", "one")).orElseThrow();
    try (var operator = database.operator().getConnection();
        var statement = operator.createStatement()) {
      operator.setAutoCommit(false);
      statement.execute(
          "SELECT set_config('durable.scopes', array[durable.scope_key('tenant-1')]::text, true)");
      statement.execute(EnqueueFixture.DISABLE);
      CompletableFuture<OperationResult<Enqueued>> second =
          Background.supply(() -> fixture.acceptance().enqueue(request("c2", "k2", "two")));
      Waits.untilWaiting(database, 1);

      operator.commit();
      assertThat(second)
          .succeedsWithin(300, SECONDS)
          .isEqualTo(OperationResult.failure(Problem.SCOPE_DISABLED));
    }
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("1");
  }

  @Test
  void acceptance_holdsScopeAndEpochSharedUntilTheCallerEnds() throws SQLException {
    fixture.acceptance().enqueue(request("c1", "k1", "one")).orElseThrow();
    try (CallerSession caller = CallerSession.open(database);
        CallerSession other = CallerSession.open(database)) {
      fixture.acceptance().enqueue(caller.connection(), request("c2", "k2", "two")).orElseThrow();

      assertThat(mayLock("durable.scope_key('tenant-1')")).isFalse();
      assertThat(mayLock("durable.epoch_lock_key()")).isFalse();
      // Shared: other callers that accept in the same scope do not wait.
      other.execute("SET LOCAL lock_timeout = '1s'");
      assertThat(
              fixture
                  .acceptance()
                  .enqueue(other.connection(), request("c3", "k3", "three"))
                  .isSuccess())
          .isTrue();
      other.commit();
      caller.commit();
      assertThat(mayLock("durable.scope_key('tenant-1')")).isTrue();
    }
  }

  @Test
  void firstUses_ofManyScopesInBatchesDoNotDeadlock() {
    List<Integer> accepted =
        Together.run(
            16,
            i ->
                (int)
                    fixture.acceptance().enqueueAll(Requests.inScopes(20, "batch" + i)).stream()
                        .filter(OperationResult::isSuccess)
                        .count());

    assertThat(accepted).hasSize(16).containsOnly(20);
    assertThat(database.queryValue("SELECT count(*) FROM durable.scope")).isEqualTo("20");
  }

  private boolean mayLock(String key) {
    return database.queryValue("SELECT pg_try_advisory_xact_lock(" + key + ")").equals("t");
  }
}
