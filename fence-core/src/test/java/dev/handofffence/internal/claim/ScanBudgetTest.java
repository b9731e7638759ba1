package dev.handofffence.internal.claim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ScanBudgetTest {

  private long now;
  private final ScanBudget budget = ScanBudget.forPolls(() -> now);

  @Test
  void cheapScans_areNeverDelayed() {
    for (int i = 0; i < 1_000; i++) {
      budget.spend(1_000);
      assertThat(delay()).isZero();
      now += Duration.ofMillis(10).toNanos();
    }
  }

  @Test
  void expensiveScans_readAHundredThousandEntriesASecondButRunEveryTenSeconds() {
    now += Duration.ofHours(1).toNanos();
    budget.spend(360_000);
    assertThat(delay()).hasMillis(2_600);

    now += budget.nanosUntilScan();
    budget.spend(360_000);
    assertThat(delay()).hasMillis(3_600);

    budget.spend(100_000_000);
    assertThat(delay()).hasSeconds(10);
  }

  private Duration delay() {
    return Duration.ofNanos(budget.nanosUntilScan());
  }
}
