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
import dev.handofffence.internal.queue.Request;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The same command at the same time: the later one waits for the first and then answers. */
class DuplicateRaceTest {

  private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();

  @BeforeEach
  void useTheScope() {
    fixture.acceptance().enqueue(request("c0", "k0", "zero")).orElseThrow();
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void thirtyTwoTimesTheSameCommand_isAcceptedOnce() {
    List<Enqueued> results =
        Together.run(
            32, i -> fixture.acceptance().enqueue(request("c1", "k1", "one")).orElseThrow());

    assertThat(results).filteredOn(work -> !work.isDuplicate()).hasSize(1);
    assertThat(results).extracting(Enqueued::workId).containsOnly(results.get(0).workId());
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("2");
  }

  @Test
  void uncommittedCommand_makesItsRepetitionADuplicateWhenItCommits() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      Enqueued original = accept(first, request("c1", "k1", "one"));
      var second = whileBlockedBy(first, request("c1", "k1", "one"));

      first.commit();
      assertThat(second)
          .succeedsWithin(300, SECONDS)
          .isEqualTo(
              OperationResult.success(new Enqueued(original.workId(), true, original.state())));
    }
  }

  @Test
  void uncommittedCommand_makesItsRepetitionTheFirstWhenItRollsBack() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      Enqueued undone = accept(first, request("c1", "k1", "one"));
      var second = whileBlockedBy(first, request("c1", "k1", "one"));

      first.connection().rollback();
      assertThat(second)
          .succeedsWithin(300, SECONDS)
          .matches(result -> !result.orElseThrow().isDuplicate())
          .matches(result -> !result.orElseThrow().workId().equals(undone.workId()));
    }
  }

  @Test
  void uncommittedCommand_makesAnotherContentAConflict() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      accept(first, request("c1", "k1", "one"));
      var second = whileBlockedBy(first, request("c1", "k1", "other"));

      first.commit();
      assertThat(second)
          .succeedsWithin(300, SECONDS)
          .isEqualTo(OperationResult.failure(Problem.IDEMPOTENCY_CONFLICT));
    }
  }

  @Test
  void uncommittedKey_isWaitedForAsWell() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      accept(first, request("c1", "k1", "one"));
      var second = whileBlockedBy(first, request("c-other", "k1", "one"));

      first.commit();
      assertThat(second)
          .succeedsWithin(300, SECONDS)
          .matches(result -> result.orElseThrow().isDuplicate());
    }
  }

  @Test
  void batchesOfTheSameCommandsInOppositeOrder_doNotDeadlock() {
    List<Request> requests =
        IntStream.range(0, 50).mapToObj(n -> request("c" + n, "k" + n, "payload " + n)).toList();
    List<Request> reversed = new ArrayList<>(requests);
    Collections.reverse(reversed);

    List<Long> accepted =
        Together.run(
            8,
            i ->
                fixture.acceptance().enqueueAll(i % 2 == 0 ? requests : reversed).stream()
                    .filter(result -> result.isSuccess() && !result.orElseThrow().isDuplicate())
                    .count());

    assertThat(accepted.stream().mapToLong(Long::longValue).sum()).isEqualTo(49);
  }

  @Test
  void identitiesOfABatch_areTakenInTheOrderOfTheirKeys() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      accept(first, request("c5", "k5", "five"));
      int backend = first.backend();
      CompletableFuture<List<OperationResult<Enqueued>>> batch =
          Background.supply(
              () ->
                  fixture
                      .acceptance()
                      .enqueueAll(
                          List.of(
                              request("c1", "k9", "nine"),
                              request("c5", "k5", "five"),
                              request("c9", "k1", "one"))));
      Waits.untilBlockedBy(database, backend);

      // Blocked at k5, it holds k1 and not yet k9.
      assertThat(isTaken(request("c9", "k1", "one"))).isTrue();
      assertThat(isTaken(request("c1", "k9", "nine"))).isFalse();
      first.commit();
      assertThat(batch).succeedsWithin(300, SECONDS);
    }
  }

  private boolean isTaken(Request request) throws SQLException {
    try (CallerSession probe = CallerSession.open(database)) {
      probe.execute("SET LOCAL lock_timeout = '100ms'");
      accept(probe, request);
      return false;
    } catch (DataAccessException e) {
      return true;
    }
  }

  private Enqueued accept(CallerSession caller, Request request) {
    return fixture.acceptance().enqueue(caller.connection(), request).orElseThrow();
  }

  private CompletableFuture<OperationResult<Enqueued>> whileBlockedBy(
      CallerSession first, Request request) throws SQLException {
    int backend = first.backend();
    CompletableFuture<OperationResult<Enqueued>> second =
        Background.supply(() -> fixture.acceptance().enqueue(request));
    Waits.untilBlockedBy(database, backend);
    return second;
  }
}
