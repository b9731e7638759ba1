package dev.handofffence.internal.ledger;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a request has created at the provider, such as a payment (protocol section 5).
 *
 * @param reference null if a success or a rejection was reported without one
 * @param attempts the attempts that the provider has answered with this operation
 * @param successes the reported successes that were not voided
 * @param rejections the reported rejections and reversals, except those after which a retry has
 *     {@linkplain Retries reopened} the operation
 * @param isOpen whether the operation was accepted, and its outcome is missing
 */
public record Operation(
    @Nullable String reference,
    List<Request> attempts,
    List<Fact> successes,
    List<Fact> rejections,
    boolean isOpen) {

  public boolean hasSuccess() {
    return !successes.isEmpty();
  }

  /** Whether the provider has answered one of our attempts with this operation. */
  public boolean isOfAttempt() {
    return !attempts.isEmpty();
  }
}
