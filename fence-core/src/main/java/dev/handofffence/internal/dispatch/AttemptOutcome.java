package dev.handofffence.internal.dispatch;

import org.jspecify.annotations.Nullable;

/** Report of a worker about the end of its claim. */
public final class AttemptOutcome {

  private final Claim claim;
  private final Exit exit;
  private final @Nullable String code;
  private final byte @Nullable [] result;

  /**
   * Keeps the values.
   *
   * @param code for the history; null for a success
   * @param result of a success; null when the contract has none, and for every other exit
   */
  public AttemptOutcome(Claim claim, Exit exit, @Nullable String code, byte @Nullable [] result) {
    this.claim = claim;
    this.exit = exit;
    this.code = code;
    this.result = result;
  }

  /** Returns the report that the effect happened. */
  public static AttemptOutcome succeeded(Claim claim, byte @Nullable [] result) {
    return new AttemptOutcome(claim, Exit.SUCCEEDED, null, result);
  }

  /** Returns the report of any other exit. */
  public static AttemptOutcome of(Claim claim, Exit exit, String code) {
    return new AttemptOutcome(claim, exit, code, null);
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
