package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Attempts that may be repeated wait a moment for a place; then they are handed back. */
@Timeout(300)
class ClaimReleaseTest {

  private static final int FAST = 40;
  private static final int PLACES = 2;

  private final Store store = new Store();
  private final WorkContract<String, String> definition = WorkerFixture.keyed();
  private final CountDownLatch mayEnd = new CountDownLatch(1);
  private final AtomicInteger begun = new AtomicInteger();
  private Worker.Builder worker;

  @BeforeEach
  void build() {
    worker = store.builder().concurrency(PLACES).register(Body.executor(definition, work -> run()));
  }

  @AfterEach
  void close() {
    mayEnd.countDown();
    store.close();
  }

  @Test
  void hostWhoseExecutorsBecomeSlow_holdsOnlyWhatRuns() {
    accept(3 * FAST);
    try (Worker host = worker.start()) {
      untilOnlyWhatRunsIsClaimed();

      mayEnd.countDown();
      WorkerFixture.until(() -> count("true").equals("0"));
      WorkerFixture.until(() -> host.health().running() == 0);
    }
  }

  /** It once slept until its next poll with Work in its hands that had no place. */
  @Test
  void hostThatFindsNothingMore_holdsOnlyWhatRuns() {
    accept(FAST + PLACES + 3);
    try (Worker host = worker.pollInterval(WorkerFixture.NEVER, WorkerFixture.NEVER).start()) {
      untilOnlyWhatRunsIsClaimed();
      mayEnd.countDown();
      WorkerFixture.until(() -> host.health().running() == 0);
    }
  }

  @Test
  void hostThatStops_leavesNothingClaimed() {
    accept(3 * FAST);
    try (Worker host = worker.start()) {
      WorkerFixture.until(() -> begun.get() == FAST + PLACES);
      mayEnd.countDown();
      assertThat(host.drain(WorkerFixture.PATIENCE)).isTrue();
    }

    assertThat(count("lease_owner IS NOT NULL")).isEqualTo("0");
  }

  private WorkExit<String> run() throws InterruptedException {
    if (begun.incrementAndGet() > FAST) {
      mayEnd.await();
    }
    return WorkExit.succeeded("sent");
  }

  private void accept(int works) {
    IntStream.range(0, works).forEach(n -> store.enqueue(definition));
  }

  private void untilOnlyWhatRunsIsClaimed() {
    WorkerFixture.until(() -> begun.get() == FAST + PLACES);
    WorkerFixture.until(() -> count("lease_owner IS NOT NULL").equals(String.valueOf(PLACES)));
  }

  private String count(String condition) {
    return store.database.queryValue("SELECT count(*) FROM durable.dispatch WHERE " + condition);
  }
}
