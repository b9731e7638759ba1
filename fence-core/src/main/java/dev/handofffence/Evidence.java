package dev.handofffence;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A reconciler's or operator's finding about whether an effect occurred (protocol section 7).
 * Immutable.
 *
 * @param <R> the result type
 */
public final class Evidence<R> {

  private enum Kind {
    APPLIED,
    NOT_APPLIED,
    UNKNOWN
  }

  private final Kind kind;
  private final @Nullable R result;

  private Evidence(Kind kind, @Nullable R result) {
    this.kind = kind;
    this.result = result;
  }

  /**
   * Reports that the effect occurred.
   *
   * @param <R> the result type
   * @param result the provider's result, or null if it is not available
   * @return the evidence
   */
  public static <R> Evidence<R> applied(@Nullable R result) {
    return new Evidence<>(Kind.APPLIED, result);
  }

  /**
   * Reports that the effect did not occur and that no earlier attempt can still cause it.
   *
   * @param <R> the result type
   * @return the evidence
   */
  public static <R> Evidence<R> notApplied() {
    return new Evidence<>(Kind.NOT_APPLIED, null);
  }

  /**
   * Reports that the outcome cannot be determined yet. Reconciliation is retried later.
   *
   * @param <R> the result type
   * @return the evidence
   */
  public static <R> Evidence<R> unknown() {
    return new Evidence<>(Kind.UNKNOWN, null);
  }

  /** {@return whether the effect is known to have occurred} */
  public boolean isApplied() {
    return kind == Kind.APPLIED;
  }

  /** {@return whether the outcome is still unknown} */
  public boolean isUnknown() {
    return kind == Kind.UNKNOWN;
  }

  /** {@return the provider's result, if available} */
  public Optional<R> result() {
    return Optional.ofNullable(result);
  }

  /** Returns a description that omits the result. */
  @Override
  public String toString() {
    return "Evidence[" + kind + "]";
  }
}
