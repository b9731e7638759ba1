package dev.handofffence.queue;

import static dev.handofffence.queue.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.internal.queue.Enqueued;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Command id and idempotency key: each unknown, known with the same content, or known with another.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EnqueueMatrixTest {

  private final EnqueueFixture fixture = new EnqueueFixture();
  private Enqueued first;
  private Enqueued second;

  @BeforeAll
  void acceptTwo() {
    first = fixture.acceptance().enqueue(request("c1", "k1", "one")).orElseThrow();
    second = fixture.acceptance().enqueue(request("c2", "k2", "two")).orElseThrow();
  }

  @AfterAll
  void close() {
    fixture.close();
  }

  @Test
  void bothUnknown_isAccepted() {
    Enqueued third = fixture.acceptance().enqueue(request("c3", "k3", "three")).orElseThrow();

    assertThat(third.isDuplicate()).isFalse();
    assertThat(third.workId()).isNotIn(first.workId(), second.workId());
    assertThat(fixture.rowsOf(third)).isEqualTo("work 1, dispatch ready 1, permit 0, event 0");
  }

  @Test
  void bothKnownWithTheSameContent_isADuplicateWithTheOriginalIds() {
    String before = fixture.contents();

    assertThat(fixture.acceptance().enqueue(request("c1", "k1", "one")).orElseThrow())
        .isEqualTo(duplicateOf(first));
    assertThat(fixture.contents()).isEqualTo(before);
  }

  @Test
  void bothKnownWithOtherContent_isAConflict() {
    assertConflict("c1", "k1", "other");
  }

  @Test
  void sameIdsInAnotherScope_areUnrelated() {
    Enqueued other =
        fixture.acceptance().enqueue(request("tenant-2", "c1", "k1", "other")).orElseThrow();

    assertThat(other.isDuplicate()).isFalse();
    assertThat(other.workId()).isNotEqualTo(first.workId());
  }

  private void assertConflict(String command, String key, String payload) {
    String before = fixture.contents();

    assertThat(fixture.acceptance().enqueue(request(command, key, payload)))
        .isEqualTo(OperationResult.failure(Problem.IDEMPOTENCY_CONFLICT));
    assertThat(fixture.contents()).as("nothing changed").isEqualTo(before);
  }

  private static Enqueued duplicateOf(Enqueued work) {
    return new Enqueued(work.workId(), true, work.state());
  }
}
