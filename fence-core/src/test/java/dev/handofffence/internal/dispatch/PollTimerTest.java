package dev.handofffence.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a worker polls. */
class PollTimerTest {

  private final PollTimer polls = new PollTimer(0);

  @ParameterizedTest
  @CsvSource({"0, 10", "2, 40", "5000, 1000"})
  void busyWorker_spendsATwentiethOfItsTimePolling_withinBounds(long pollMillis, long waitMillis) {
    assertThat(polls.isDue(0)).isTrue();

    polls.polled(millis(7), millis(7 + pollMillis), null);

    assertThat(polls.isDue(millis(7 + pollMillis + waitMillis) - 1)).isFalse();
    assertThat(polls.isDue(millis(7 + pollMillis + waitMillis))).isTrue();
  }

  @Test
  void poll_canBeMadeDue() {
    polls.polled(0, 0, null);

    polls.makeDue(1);

    assertThat(polls.isDue(1)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"false, false, false", "true, false, true", "false, true, true"})
  void claimThatHasFoundOrSkippedJobs_isFollowedByAPoll(
      boolean foundJobs, boolean skippedJobs, boolean needsPoll) {
    polls.claimed(foundJobs, skippedJobs);
    polls.claimed(false, false);
    assertThat(polls.needsPoll()).isEqualTo(needsPoll);

    polls.polled(0, 0, null);

    assertThat(polls.needsPoll()).isFalse();
  }

  @Test
  void postponedPoll_isOwed_andForgetsTheNextDueTime() {
    polls.polled(0, 0, Duration.ofMillis(3));
    assertThat(polls.nanosUntilNextJob()).isEqualTo(millis(3));

    polls.postponed();

    assertThat(polls.needsPoll()).isTrue();
    assertThat(polls.nanosUntilNextJob()).isEqualTo(Long.MAX_VALUE);
  }

  private static long millis(long value) {
    return TimeUnit.MILLISECONDS.toNanos(value);
  }
}
