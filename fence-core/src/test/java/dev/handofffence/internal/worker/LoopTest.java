package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class LoopTest {

  private static final long HOUR = TimeUnit.HOURS.toNanos(1);

  private final BlockingQueue<Throwable> next = new LinkedBlockingQueue<>();
  private final AtomicInteger steps = new AtomicInteger();
  private final Loop loop = new Loop("test", "Testing", this::step, () -> {});

  private long step() throws Exception {
    steps.incrementAndGet();
    Throwable failure = next.poll();
    if (failure instanceof Error error) {
      throw error;
    } else if (failure instanceof Exception exception) {
      throw exception;
    }
    return HOUR;
  }

  @AfterEach
  void stop() {
    loop.stop();
    assertThat(loop.join(Duration.ofMinutes(5))).isTrue();
  }

  /** An {@code OutOfMemoryError} once ended the thread that records reports, and no log noticed. */
  @Test
  void loop_outlivesEveryThrowable() throws Exception {
    List<Throwable> failures =
        List.of(
            new OutOfMemoryError("unable to create native thread"),
            new StackOverflowError(),
            new NoClassDefFoundError("some/Missing"),
            new SQLException("gone", "08006"),
            new IllegalStateException("a mistake"),
            new FailureWithoutAWord());
    next.addAll(failures);
    loop.start();
    awaitSteps(failures.size() + 1);
    WorkerConditions.until(() -> loop.issue() == null);
    assertThat(loop.isSound()).isTrue();
  }

  /** Its class cannot be asked about its cause: describing it fails as well. */
  private static final class FailureWithoutAWord extends RuntimeException {
    private static final long serialVersionUID = 1L;

    @Override
    public synchronized Throwable getCause() {
      throw new OutOfMemoryError("no memory for words");
    }
  }

  @Test
  void failure_isKnownUntilAStepSucceeds() {
    Loop failing = failing();
    failing.start();
    WorkerConditions.until(() -> failing.issue() != null);
    assertThat(failing.isSound()).isFalse();
    assertThat(failing.issue())
        .extracting(HealthIssue::problem)
        .isEqualTo(Problem.STORE_UNAVAILABLE);
    failing.stop();
  }

  /** A worker that drained for a minute was once called stale, and a probe may restart for that. */
  @Test
  void loopThatWasStopped_isNeitherSlowNorInTrouble() {
    Loop failing = failing();
    failing.start();
    WorkerConditions.until(() -> failing.issue() != null);
    failing.stop();
    assertThat(failing.join(Duration.ofMinutes(5))).isTrue();

    assertThat(failing.nanosInStep()).isZero();
    assertThat(failing.issue()).isNull();
    assertThat(failing.hasDied()).isFalse();
  }

  @Test
  void threadThatHasEnded_isReported() throws Exception {
    Thread ended = new Thread(() -> {});
    ended.start();
    ended.join();
    Loop dead = new Loop("test", "Testing", () -> HOUR, () -> {});
    dead.start(task -> ended);
    assertThat(dead.isSound()).isFalse();
    assertThat(dead.hasDied()).isTrue();
  }

  @Test
  void wakeBy_endsALongerPauseAlone() throws Exception {
    loop.start();
    awaitSteps(1);
    loop.wakeBy(System.nanoTime() + 2 * HOUR);
    loop.wakeBy(System.nanoTime());
    awaitSteps(2);
    loop.wake();
    awaitSteps(3);
  }

  private static Loop failing() {
    return new Loop(
        "test",
        "Testing",
        () -> {
          throw new SQLException("refused", "28P01");
        },
        () -> {});
  }

  private void awaitSteps(int count) {
    WorkerConditions.until(() -> steps.get() >= count);
  }
}
