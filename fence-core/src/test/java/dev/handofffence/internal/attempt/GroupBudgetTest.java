package dev.handofffence.internal.attempt;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates a busy worker with 32 slots, and measures the share of its time that groups take. */
class GroupBudgetTest {

  private static final int SLOTS = 32;
  private static final long MILLI = 1_000_000;

  private final AtomicLong clock = new AtomicLong(Long.MAX_VALUE - 1000 * MILLI);
  private final GroupBudget budget = new GroupBudget(SLOTS, clock::get);

  @ParameterizedTest
  @CsvSource({
    // milliseconds for one job and for a list, whether it approves, and the percentage of the time
    "1, 3, true, 100, 100",
    "50, 55, true, 90, 100",
    "5, 160, true, 1, 8",
    "1, 32, true, 1, 14",
    "1, 100, false, 1, 4",
    "1, 1000, false, 1, 4"
  })
  void groups_getLittleTimeUnlessTheyHelp(
      long single, long list, boolean approves, int least, int most) {
    long total = Duration.ofMinutes(10).toMillis();
    long inGroups = 0;
    for (long time = 0; time < total; ) {
      boolean isGroup = budget.allowsGroup();
      long millis = isGroup ? list : single;
      clock.addAndGet(millis * MILLI);
      time += millis;
      if (isGroup) {
        inGroups += millis;
        budget.noteCall(SLOTS, list * MILLI);
        budget.noteEnd(SLOTS, list * MILLI, approves);
      } else {
        budget.noteSingleCall(single * MILLI);
      }
    }

    assertThat((int) (100 * inGroups / total)).isBetween(least, most);
  }

  @Test
  void oneLockWait_changesNothing_andALongOutageEndsWithinAMinute() {
    budget.noteEnd(SLOTS, 110 * MILLI, false);
    assertThat(budget.allowsGroup()).isTrue();

    budget.noteEnd(SLOTS, Duration.ofHours(1).toNanos(), false);
    budget.noteCall(SLOTS, 0);
    clock.addAndGet(Duration.ofSeconds(59).toNanos());
    assertThat(budget.allowsGroup()).isFalse();

    clock.addAndGet(Duration.ofSeconds(1).toNanos());
    assertThat(budget.allowsGroup()).isTrue();
  }
}
