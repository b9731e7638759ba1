package dev.handofffence.internal.claim;

import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.Exit;
import dev.handofffence.internal.store.Claim;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Creates attempt outcomes for tests. */
public final class Outcomes {

  private Outcomes() {}

  public static AttemptOutcome succeeded(Claim claim, byte @Nullable [] result) {
    return new AttemptOutcome(
        ClaimedWorkFixture.of(claim),
        Exit.SUCCEEDED,
        null,
        result,
        null,
        null,
        Cause.Found.NOTHING);
  }

  public static AttemptOutcome succeededAs(Claim claim, String reference) {
    return new AttemptOutcome(
        ClaimedWorkFixture.of(claim),
        Exit.SUCCEEDED,
        null,
        new byte[] {1},
        null,
        reference,
        Cause.Found.NOTHING);
  }

  public static AttemptOutcome of(Claim claim, Exit exit, String code) {
    return new AttemptOutcome(
        ClaimedWorkFixture.of(claim), exit, code, null, null, null, Cause.Found.NOTHING);
  }

  public static AttemptOutcome pending(Claim claim) {
    return pending(claim, "pi_1");
  }

  public static AttemptOutcome pending(Claim claim, String reference) {
    return new AttemptOutcome(
        ClaimedWorkFixture.of(claim),
        Exit.PENDING,
        "pending",
        null,
        Duration.ofDays(1),
        reference,
        Cause.Found.NOTHING);
  }
}
