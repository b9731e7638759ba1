package dev.handofffence.internal.thread;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests exponential backoff. Delays are in nanoseconds and vary randomly by up to 25%. */
class BackoffTest {

  private static final long SEED = 4711;

  private final Backoff backoff =
      new Backoff(Duration.ofMillis(10), Duration.ofMillis(100), new SplittableRandom(SEED));

  @Test
  void delay_doublesUpToTheMaximum() {
    List<Long> expected = List.of(10L, 20L, 40L, 80L, 100L, 100L, 100L);

    for (long millis : expected) {
      assertThat(backoff.next()).isBetween(millis * 750_000, millis * 1_250_000);
    }
  }

  @Test
  void delay_hasJitter() {
    LongStream.range(0, 10).forEach(i -> backoff.next());

    assertThat(LongStream.generate(backoff::next).limit(100).distinct().count()).isGreaterThan(90);
  }

  @Test
  void reset_restoresTheInitialDelay() {
    LongStream.range(0, 10).forEach(i -> backoff.next());

    backoff.reset();

    assertThat(backoff.next()).isLessThan(Duration.ofMillis(20).toNanos());
  }
}
