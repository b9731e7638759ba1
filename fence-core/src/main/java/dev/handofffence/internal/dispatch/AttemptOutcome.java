package dev.handofffence.internal.dispatch;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The outcome that a worker reports for a claim.
 *
 * @param code the code to record in the history; null for an ordinary success
 * @param result the encoded result of a success, or null
 * @param delay how long to delay the job after a snoozed or throttled attempt. For a pending exit,
 *     how long to wait for the provider's outcome.
 * @param reference the provider's reference for a pending operation
 */
@SuppressWarnings("ArrayRecordComponent") // The array is never modified or compared.
public record AttemptOutcome(
    Claim claim,
    Exit exit,
    @Nullable String code,
    byte @Nullable [] result,
    @Nullable Duration delay,
    @Nullable String reference) {

  /** Omits application data. */
  @Override
  public String toString() {
    return "AttemptOutcome[" + claim + ", " + exit + "]";
  }
}
