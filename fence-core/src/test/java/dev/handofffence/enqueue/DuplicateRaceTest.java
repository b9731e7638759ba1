package dev.handofffence.enqueue;

import static dev.handofffence.fixture.EnqueueFixture.duplicateOf;
import static dev.handofffence.fixture.EnqueueFixture.request;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.EnqueueResult;
import dev.handofffence.Problem;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.Concurrently;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.EnqueueFixture;
import dev.handofffence.fixture.Waits;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests concurrent enqueues with the same key. Later requests wait until the transaction of the
 * first request ends.
 */
class DuplicateRaceTest {

  @AutoClose private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();

  @BeforeEach
  void createScope() {
    fixture.queue().enqueueAndCommit(request("k0", "zero"));
  }

  @Test
  void concurrentDuplicates_createOneJob() {
    List<EnqueueResult> results =
        Concurrently.run(32, i -> fixture.queue().enqueueAndCommit(request("k1", "one")));

    assertThat(results).filteredOn(work -> !work.isDuplicate()).hasSize(1);
    assertThat(results).extracting(EnqueueResult::workId).containsOnly(results.get(0).workId());
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("2");
  }

  @Test
  void blockedRequest_isDuplicateAfterCommit() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      EnqueueResult original = enqueue(first, request("k1", "one"));
      var second = startBlockedEnqueue(first, request("k1", "one"));

      first.commit();
      assertThat(second).succeedsWithin(300, SECONDS).matches(duplicateOf(original));
    }
  }

  @Test
  void blockedRequest_isInsertedAfterRollback() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      EnqueueResult rolledBack = enqueue(first, request("k1", "one"));
      var second = startBlockedEnqueue(first, request("k1", "one"));

      first.connection().rollback();
      assertThat(second)
          .succeedsWithin(300, SECONDS)
          .matches(result -> !result.isDuplicate())
          .matches(result -> !result.workId().equals(rolledBack.workId()));
    }
  }

  @Test
  void blockedRequestWithDifferentPayload_failsAfterCommit() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      enqueue(first, request("k1", "one"));
      var second = startBlockedEnqueue(first, request("k1", "other"));

      first.commit();
      assertThat(second)
          .failsWithin(300, SECONDS)
          .withThrowableThat()
          .withMessageContaining(Problem.IDEMPOTENCY_CONFLICT.code());
    }
  }

  @Test
  void batchesInOppositeOrder_doNotDeadlock() {
    List<WorkRequest<String, String>> requests =
        IntStream.range(1, 50).mapToObj(n -> request("k" + n, "payload " + n)).toList();
    List<WorkRequest<String, String>> reversed = new ArrayList<>(requests);
    Collections.reverse(reversed);

    List<Long> enqueued =
        Concurrently.run(
            8,
            i ->
                fixture.queue().enqueueAllAndCommit(i % 2 == 0 ? requests : reversed).stream()
                    .filter(result -> !result.isDuplicate())
                    .count());

    assertThat(enqueued.stream().mapToLong(Long::longValue).sum()).isEqualTo(49);
  }

  @Test
  void batch_insertsInKeyOrder() throws SQLException {
    try (CallerSession first = CallerSession.open(database)) {
      enqueue(first, request("k5", "five"));
      int backend = first.backend();
      CompletableFuture<List<EnqueueResult>> batch =
          Background.supply(() ->
              fixture
                  .queue()
                  .enqueueAllAndCommit(
                      List.of(request("k9", "nine"), request("k5", "five"), request("k1", "one"))));
      Waits.untilBlockedBy(database, backend);

      // While blocked on k5, the batch has locked k1 but not k9.
      assertThat(isLocked(request("k1", "one"))).isTrue();
      assertThat(isLocked(request("k9", "nine"))).isFalse();
      first.commit();
      assertThat(batch).succeedsWithin(300, SECONDS);
    }
  }

  private boolean isLocked(WorkRequest<?, ?> request) throws SQLException {
    try (CallerSession session = CallerSession.open(database)) {
      session.execute("SET LOCAL lock_timeout = '100ms'");
      enqueue(session, request);
      return false;
    } catch (DataAccessException e) {
      return true;
    }
  }

  private EnqueueResult enqueue(CallerSession caller, WorkRequest<?, ?> request) {
    return fixture.queue().in(caller.connection()).enqueue(request);
  }

  /**
   * Enqueues the request on another thread, and returns once that thread is blocked by the
   * transaction of {@code first}.
   */
  private CompletableFuture<EnqueueResult> startBlockedEnqueue(
      CallerSession first, WorkRequest<?, ?> request) throws SQLException {
    int backend = first.backend();
    CompletableFuture<EnqueueResult> second =
        Background.supply(() -> fixture.queue().enqueueAndCommit(request));
    Waits.untilBlockedBy(database, backend);
    return second;
  }
}
