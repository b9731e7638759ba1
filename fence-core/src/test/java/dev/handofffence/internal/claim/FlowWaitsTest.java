package dev.handofffence.internal.claim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.claim.ClaimBatch.Allotment;
import dev.handofffence.internal.store.Claim;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @Test
  void endOfAnAttempt_wakesTheClaimerOnlyIfTheProviderIsRestricted() {
    Partition partition = new Partition(CHARGE, 1, (short) 4);
    Claim claim = new Claim("a", 1, UUID.randomUUID(), 1, 1, UUID.randomUUID());
    waits.recordProvider(CHARGE, FREE, 0);
    assertThat(waits.release(partition, claim)).isFalse();

    waits.refresh(0);
    waits.recordProvider(CHARGE, LIMITED, 0);

    assertThat(waits.release(partition, claim)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"circuit_open", "throttled"})
  void waitOfOneScope_doesNotRestrictTheOthers(String reason) {
    waits.recordProvider(CHARGE, LIMITED, 0);
    waits.recordUnrestricted(CHARGE, 2 * SECOND);

    waits.recordProvider(CHARGE, new Allotment("bank", 0, reason, false, 30.0, true), 3 * SECOND);

    assertThat(waits.isRestricted(CHARGE)).isFalse();
  }

  @Test
  void unrecordedFailures_stopClaimsForALimitedTime() {
    Partition partition = new Partition(CHARGE, 1, (short) 4);
    List<ProviderResponse> failures =
        Stream.generate(UUID::randomUUID)
            .limit(5)
            .map(id -> new Claim("a", 1, id, 1, 1, id))
            .map(claim ->
                new ProviderResponse(claim, ProviderResponse.Kind.FAILED_UNREPEATABLE, null))
            .toList();
    failures.forEach(failure -> waits.observe(CHARGE, failure, 1));
    waits.refresh(1);
    assertThat(waits.isWaiting(partition)).isTrue();
    assertThat(waits.wasRestrictedAfter(CHARGE, 0)).isTrue();

    assertThat(waits.release(partition, failures.get(0).claim())).isTrue();
    waits.refresh(2);
    assertThat(waits.isWaiting(partition)).isFalse();

    waits.observe(CHARGE, failures.get(0), 3);
    waits.refresh(6 * SECOND);
    assertThat(waits.isWaiting(partition)).isFalse();
    assertThat(waits.isRestricted(CHARGE)).isFalse();
  }

  /** A probe would otherwise be released each time. */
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
