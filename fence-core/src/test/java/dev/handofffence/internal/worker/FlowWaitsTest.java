package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.claim.ClaimBatch.Allotment;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests when a provider counts as restricted, which turns off prefetching and outcome batching. */
class FlowWaitsTest {

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long CHARGE = 1;
  private static final long REFUND = 2;

  private static final Allotment FREE = new Allotment("bank", 10, null, false, null, false);
  private static final Allotment LIMITED = new Allotment("bank", 10, null, false, null, true);
  private static final Allotment PAUSED = new Allotment("bank", 0, "paused", false, null, false);

  private final FlowWaits waits = new FlowWaits();

  @Test
  void restriction_coversAllContractsOfTheProvider() {
    waits.recordProvider(CHARGE, FREE, 0);
    waits.recordProvider(REFUND, FREE, 0);
    assertThat(waits.isRestricted(REFUND)).isFalse();

    waits.restrict(CHARGE, 1);

    assertThat(waits.isRestricted(REFUND)).isTrue();
    assertThat(waits.wasRestrictedAfter(REFUND, 0)).isTrue();
  }

  @Test
  void restriction_endsOnlyWhenALaterClaimFindsNone() {
    waits.recordProvider(CHARGE, LIMITED, 0);
    waits.recordProvider(CHARGE, FREE, SECOND / 2);
    waits.recordProvider(CHARGE, PAUSED, 2 * SECOND);
    assertThat(waits.isRestricted(CHARGE)).isTrue();

    waits.recordProvider(CHARGE, FREE, 2 * SECOND);

    assertThat(waits.isRestricted(CHARGE)).isFalse();
  }

  /** Releasing a probe would double the circuit's cooldown. */
  @Test
  void claimThatRevealsARestriction_isKept() {
    waits.recordProvider(CHARGE, LIMITED, SECOND);

    assertThat(waits.wasRestrictedAfter(CHARGE, SECOND)).isFalse();
  }

  @Test
  void providerThatWasAlwaysPaused_mayHaveLimits() {
    waits.recordProvider(CHARGE, PAUSED, 0);

    assertThat(waits.isRestricted(CHARGE)).isTrue();
  }
}
