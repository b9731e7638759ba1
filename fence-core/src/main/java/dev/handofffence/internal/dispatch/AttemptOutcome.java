package dev.handofffence.internal.dispatch;

import org.jspecify.annotations.Nullable;

/** The outcome that a worker reports for a claim. */
public final class AttemptOutcome {

  private final Claim claim;
  private final Exit exit;
  private final @Nullable String code;
  private final byte @Nullable [] result;

  /**
   * Creates an outcome.
   *
   * @param code the code to record in the history; null for a success
   * @param result the encoded result of a success, or null
   */
  public AttemptOutcome(Claim claim, Exit exit, @Nullable String code, byte @Nullable [] result) {
    this.claim = claim;
    this.exit = exit;
    this.code = code;
    this.result = result;
  }

  public Claim claim() {
    return claim;
  }

  public Exit exit() {
    return exit;
  }

  @Nullable String code() {
    return code;
  }

  byte @Nullable [] result() {
    return result;
  }
}
