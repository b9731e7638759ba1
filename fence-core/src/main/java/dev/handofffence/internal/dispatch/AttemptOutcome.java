package dev.handofffence.internal.dispatch;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The outcome that a worker reports for a claim. */
public final class AttemptOutcome {

  private final Claim claim;
  private final Exit exit;
  private final @Nullable String code;
  private final byte @Nullable [] result;
  private final @Nullable Duration delay;
  private final @Nullable String reference;

  /**
   * Creates an outcome.
   *
   * @param code the code to record in the history; null for a success
   * @param result the encoded result of a success, or null
   * @param delay the delay of a snoozed or throttled attempt, or the timeout of a pending one
   * @param reference the provider's reference for a pending attempt
   */
  public AttemptOutcome(
      Claim claim,
      Exit exit,
      @Nullable String code,
      byte @Nullable [] result,
      @Nullable Duration delay,
      @Nullable String reference) {
    this.claim = claim;
    this.exit = exit;
    this.code = code;
    this.result = result;
    this.delay = delay;
    this.reference = reference;
  }

  public Claim claim() {
    return claim;
  }

  public Exit exit() {
    return exit;
  }

  public @Nullable String code() {
    return code;
  }

  public byte @Nullable [] result() {
    return result;
  }

  public @Nullable String reference() {
    return reference;
  }

  public @Nullable Duration delay() {
    return delay;
  }
}
