package dev.handofffence;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Whether an effect occurred, as reported by a webhook, a reconciler or an operator (protocol
 * section 5). Immutable.
 *
 * @param <R> the result type
 */
public sealed interface Evidence<R> permits DefaultEvidence {

  /**
   * Reports that the effect occurred.
   *
   * @param <R> the result type
   * @param result the provider's result, or null if it is not available
   * @return the evidence
   */
  static <R> Evidence<R> applied(@Nullable R result) {
    return DefaultEvidence.applied(result);
  }

  /**
   * Reports that the provider has no record of the job. Only a reconciler can report this.
   *
   * <p>This evidence counts only if the lookup began after each sender had reported back or was
   * gone, and the reconciler's {@link LookupDelay} had passed since (protocol section 7). Until
   * then, the library calls the reconciler again.
   *
   * <p>The provider may be slower than declared. Unless an idempotency key covers the next request,
   * the effect therefore stays unknown, and the job may be sent once more in its life. This
   * evidence never closes an operation that the provider has accepted.
   *
   * @param <R> the result type
   * @return the evidence
   */
  static <R> Evidence<R> notFound() {
    return DefaultEvidence.notFound();
  }

  /**
   * Reports that the effect did not occur and that no earlier attempt can still cause it, for
   * example because the provider has voided the key. For an empty search result, a reconciler
   * returns {@link #notFound} instead.
   *
   * @param <R> the result type
   * @return the evidence
   */
  static <R> Evidence<R> notApplied() {
    return DefaultEvidence.notApplied();
  }

  /**
   * Reports that the provider has definitively rejected the operation. Unlike {@link #notApplied},
   * this fails the job instead of retrying it. From a reconciler, it rules out a request that got
   * no answer only under the conditions of {@link #notFound}.
   *
   * @param <R> the result type
   * @param code the provider's reason. It is normalized like a {@link WorkExit} code: characters
   *     other than {@code A-Z a-z 0-9 . _ : -} become {@code _}, and the code is truncated to 200
   *     characters
   * @return the evidence
   */
  static <R> Evidence<R> rejected(String code) {
    return DefaultEvidence.rejected(code);
  }

  /**
   * Reports that the outcome cannot be determined yet. Reconciliation is retried later.
   *
   * @param <R> the result type
   * @return the evidence
   */
  static <R> Evidence<R> unknown() {
    return DefaultEvidence.unknown();
  }

  /**
   * Reports all operations that a lookup has found for the job. Only a reconciler can report more
   * than one. Two applied operations are a conflict of the kind {@code DUPLICATE_EFFECT}.
   *
   * <p>The accessors of the returned evidence describe the first applied operation, or else an
   * unfinished one, or else the first rejected one.
   *
   * @param <R> the result type
   * @param operations each is {@link #applied} or {@link #rejected} with a {@linkplain
   *     #reference(String) reference}, or {@link #unknown} if it has not finished
   * @return the evidence; {@link #notFound} if the list is empty
   * @throws FenceException DUR100 if an element is other evidence, or lacks its reference
   */
  static <R> Evidence<R> allOf(List<Evidence<R>> operations) {
    return DefaultEvidence.allOf(operations);
  }

  /**
   * Names the operation that a reconciler or an operator has found.
   *
   * @param operation the provider's ID of the operation, 1 to 255 characters
   * @return a copy with this reference
   * @throws FenceException DUR100 if the reference is invalid, or unless this evidence is {@link
   *     #applied} or {@link #rejected}
   */
  Evidence<R> reference(String operation);

  /** {@return the provider's ID of the operation, if it was named} */
  Optional<String> reference();

  /** {@return whether the effect is known to have occurred} */
  boolean isApplied();

  /** {@return whether the provider has no record of the job} */
  boolean isNotFound();

  /** {@return whether the outcome is still unknown} */
  boolean isUnknown();

  /** {@return the provider's result, if available} */
  Optional<R> result();

  /** {@return the provider's reason if this is a rejection, otherwise empty} */
  Optional<String> rejectionCode();

  /**
   * {@return the operations of {@link #allOf}, or else this evidence; empty for {@link #notFound}
   * and {@link #notApplied}}
   */
  List<Evidence<R>> operations();

  /** Returns a description that omits the result. */
  @Override
  String toString();
}
