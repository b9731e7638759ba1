package dev.handofffence.internal.attempt;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests when an attempt's lease is first renewed, and when the attempt's start timeout expires. The
 * start timeout is how long a claimed attempt may wait for a thread. After that time, the attempt
 * counts as overdue, and the worker postpones it.
 */
class LocalLeaseTest {

  private static final Duration LEASE = Duration.ofSeconds(30);
  private static final long CLAIMED_AT = 1;

  @Test
  void unstartedAttempt_isOverdueAtTheFirstRenewal() {
    LocalLease lease = new LocalLease(LEASE, CLAIMED_AT, LEASE.toNanos());

    assertThat(lease.renewAt()).isEqualTo(CLAIMED_AT + Duration.ofSeconds(12).toNanos());
    assertThat(lease.isStartOverdue(lease.renewAt())).isTrue();
  }

  /** A lease that the attempt timeout cuts short cannot be extended, however often it is tried. */
  @Test
  void leaseThatIsCutShort_isNotRenewedInATightLoop() {
    LocalLease lease = new LocalLease(LEASE, CLAIMED_AT, LEASE.toNanos());

    lease.extend(CLAIMED_AT, Duration.ofSeconds(6).toNanos());

    assertThat(lease.renewAt()).isEqualTo(CLAIMED_AT + Duration.ofMillis(1_500).toNanos());
  }

  @Test
  void lostLease_endsWithinTenSeconds_howeverLongItWas() {
    Duration day = Duration.ofDays(1);
    LocalLease lost = new LocalLease(day, System.nanoTime(), day.toNanos());

    lost.markLost();

    assertThat(lost.endsAt() - System.nanoTime())
        .isLessThanOrEqualTo(Duration.ofSeconds(10).toNanos());
  }
}
