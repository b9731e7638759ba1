package dev.handofffence.queue;

import static dev.handofffence.queue.Requests.SCOPE;
import static dev.handofffence.queue.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.CountingConnections;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.queue.Enqueued;
import dev.handofffence.internal.queue.Enqueuer;
import dev.handofffence.internal.queue.Request;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Many requests at once: a result for each, and as few round trips as for one. */
class BatchTest {

  private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void everyRequest_hasItsOwnResultInItsPlace() {
    Enqueued known = fixture.acceptance().enqueue(request("c1", "k1", "one")).orElseThrow();
    String disabled = "disabled";
    fixture.acceptance().enqueue(request(disabled, "c", "k", "x")).orElseThrow();
    fixture.disableScope(disabled);

    List<OperationResult<Enqueued>> results =
        fixture
            .acceptance()
            .enqueueAll(
                List.of(
                    request("zulu", "c", "k", "in a new scope"),
                    request("c1", "k1", "one"),
                    request(disabled, "c9", "k9", "x"),
                    request("c1", "k1", "other"),
                    request("c2", "k2", "two"),
                    request(
                        "c3",
                        "k3",
                        "late",
                        work -> work.deadline(Instant.parse("2001-01-01T00:00:00Z"))),
                    request("alpha", "c", "k", "in another new scope")));

    assertThat(results).hasSize(7);
    assertThat(results.get(0)).matches(BatchTest::isNew);
    assertThat(results.get(1))
        .isEqualTo(OperationResult.success(new Enqueued(known.workId(), true, known.state())));
    assertThat(results.get(2)).isEqualTo(OperationResult.failure(Problem.SCOPE_DISABLED));
    assertThat(results.get(3)).isEqualTo(OperationResult.failure(Problem.IDEMPOTENCY_CONFLICT));
    assertThat(results.get(4)).matches(BatchTest::isNew);
    assertThat(results.get(5)).isEqualTo(OperationResult.failure(Problem.DEADLINE_PASSED));
    assertThat(results.get(6)).matches(BatchTest::isNew);
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("5");
  }

  @Test
  void sameCommandTwiceInOneBatch_isAcceptedOnce() {
    List<OperationResult<Enqueued>> results =
        fixture
            .acceptance()
            .enqueueAll(
                List.of(
                    request("c1", "k1", "one"),
                    request("c1", "k1", "one"),
                    request("c1", "k1", "other")));

    assertThat(results.get(0)).matches(BatchTest::isNew);
    assertThat(results.get(1).orElseThrow().workId())
        .isEqualTo(results.get(0).orElseThrow().workId());
    assertThat(results.get(1).orElseThrow().isDuplicate()).isTrue();
    assertThat(results.get(2)).isEqualTo(OperationResult.failure(Problem.IDEMPOTENCY_CONFLICT));
  }

  @Test
  void thousandRequests_areOneRoundTrip() {
    fixture.acceptance().enqueue(request("c0", "k0", "first use")).orElseThrow();
    CountingConnections connections = new CountingConnections(database.runtime());

    List<OperationResult<Enqueued>> results = enqueueAll(connections, thousand());

    assertThat(results).hasSize(1000).allMatch(BatchTest::isNew);
    assertThat(connections.roundTrips()).isEqualTo(1);
    assertThat(database.queryValue("SELECT count(*) FROM durable.dispatch")).isEqualTo("1001");
  }

  @Test
  void oneRequest_isOneRoundTrip_twoForADuplicateAndThreeForAFirstUse() {
    CountingConnections connections = new CountingConnections(database.runtime());

    enqueueAll(connections, List.of(request("c1", "k1", "one")));
    assertThat(connections.roundTrips()).as("first use of the scope").isEqualTo(3);
    enqueueAll(connections, List.of(request("c2", "k2", "two")));
    assertThat(connections.roundTrips()).as("and then").isEqualTo(4);
    enqueueAll(connections, List.of(request("c2", "k2", "two")));
    assertThat(connections.roundTrips()).as("a duplicate").isEqualTo(6);
  }

  @Test
  void oneRequestInTheCallersTransaction_isOneRoundTrip() throws SQLException {
    fixture.acceptance().enqueue(request("c0", "k0", "first use")).orElseThrow();
    CountingConnections connections = new CountingConnections(database.runtime());
    try (var caller = connections.getConnection()) {
      caller.setAutoCommit(false);
      fixture.acceptance().enqueue(caller, request("c1", "k1", "one")).orElseThrow();
      fixture.acceptance().enqueue(caller, request("c2", "k2", "two")).orElseThrow();
      caller.commit();
    }
    assertThat(connections.roundTrips()).isEqualTo(2);
  }

  @Test
  void batchInTheCallersTransaction_isAllOrNothing() throws SQLException {
    try (CallerSession caller = CallerSession.open(database)) {
      assertThat(fixture.acceptance().enqueueAll(caller.connection(), Requests.inScopes(5, "c1")))
          .allMatch(BatchTest::isNew);
      assertThat(caller.scopes()).isEmpty();
      caller.connection().rollback();
    }
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("0");
  }

  @Test
  void scopes_areLockedInTheirOrder() throws SQLException {
    List<Request> backwards = Requests.inScopes(3, "c1");
    fixture.acceptance().enqueueAll(backwards);
    try (CallerSession holder = CallerSession.open(database);
        CallerSession caller = CallerSession.open(database)) {
      holder.execute("SELECT pg_advisory_xact_lock(durable.scope_key('scope-1'))");
      caller.execute("SET LOCAL lock_timeout = '100ms'");
      caller.execute("SAVEPOINT before");
      // Stops at scope-1, with scope-0 locked and scope-2 not: the error says where it stood.
      assertThatThrownBy(
              () ->
                  fixture.acceptance().enqueueAll(caller.connection(), Requests.inScopes(3, "c2")))
          .hasMessageContaining("55P03");
      assertThat(fixture.acceptance().enqueue(caller.connection(), backwards.get(0)).isSuccess())
          .isTrue();
    }
  }

  @Test
  void emptyBatch_isNoRoundTrip() throws SQLException {
    CountingConnections connections = new CountingConnections(database.runtime());

    assertThat(enqueueAll(connections, List.of())).isEmpty();
    assertThat(connections.roundTrips()).isZero();
  }

  @Test
  void batchThatIsTooLarge_isRefusedBeforeAnySql() {
    CountingConnections connections = new CountingConnections(database.runtime());
    List<Request> tooMany = Collections.nCopies(1001, request("c1", "k1", "one"));

    assertThatThrownBy(() -> enqueueAll(connections, tooMany))
        .hasMessageContaining("DUR100")
        .hasMessageContaining("1001 requests");
    assertThatThrownBy(() -> enqueueAll(connections, Requests.inScopes(41, "c1")))
        .hasMessageContaining("DUR100")
        .hasMessageContaining("41 scopes");
    assertThat(connections.opened()).isZero();
  }

  @Test
  void mostScopesAllowed_areAccepted() {
    assertThat(fixture.acceptance().enqueueAll(Requests.inScopes(40, "c1")))
        .hasSize(40)
        .allMatch(BatchTest::isNew);
    assertThat(fixture.acceptance().enqueueAll(Requests.inScopes(40, "c2")))
        .hasSize(40)
        .allMatch(BatchTest::isNew);
  }

  private List<OperationResult<Enqueued>> enqueueAll(
      CountingConnections connections, List<Request> requests) {
    return new Enqueuer(database.store(), connections, EnqueueLimits.standard(), true)
        .enqueueAll(requests);
  }

  private static List<Request> thousand() {
    return IntStream.range(1, 1001)
        .mapToObj(n -> request(SCOPE, "c" + n, "k" + n, "payload " + n))
        .toList();
  }

  private static boolean isNew(OperationResult<Enqueued> result) {
    return result.isSuccess() && !result.orElseThrow().isDuplicate();
  }
}
