package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a request has created at the provider, such as a payment (protocol section 5). A report
 * without a reference describes an operation of its own.
 *
 * <p>Some providers let a later attempt take a rejected operation up again. If they answer that
 * attempt with "pending", it has {@linkplain #reopens reopened} the operation, and if they answer
 * with a success, it has {@linkplain #wasResumed resumed} it.
 *
 * @param attempts the attempts that the provider has answered with this operation
 * @param successes the reported successes that were not voided
 * @param rejections the reported rejections, unless the operation was reopened afterward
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

  /** Whether an attempt has named the operation as its own, or has reported it without a name. */
  public boolean isOfAttempt() {
    return !attempts.isEmpty();
  }

  /** Whether this is the same operation in another ledger of the job. */
  public boolean isSameAs(Operation other) {
    return Objects.equals(reference, other.reference)
        && (reference != null || successes.equals(other.successes));
  }

  /** Whether one of an operation's attempts was accepted after the given rejection. */
  static boolean reopens(Request attempt, Fact rejection, List<Request> attempts) {
    if (!attempt.report().is(Fact.Kind.ACCEPTED) || rejection.is(Fact.Kind.REVERSED)) {
      return false;
    }
    boolean isRetry = any(attempts, earlier -> wasNamedBefore(earlier, attempt));
    // A rejection that no attempt has reported has the generation of the last claim before it.
    boolean beganLater = rejection.generation() < attempt.generation();
    return switch (rejection.source()) {
      // When a webhook or a late report arrives says nothing about which attempt it concerns.
      case APPLICATION, SETTLEMENT -> beganLater || isRetry;
      case LOST_ATTEMPT -> isRetry;
      case WORKER -> beganLater && isRetry;
      // A lookup tells the present status.
      case RECONCILER, OPERATOR, STORE ->
          (beganLater || isRetry) && rejection.revision() < attempt.endedAt();
    };
  }

  /**
   * Whether a later attempt has completed the operation. Attempts that overlapped and were both
   * given the operation have resumed nothing.
   *
   * @param assumed further attempts that are assumed to have named this operation
   */
  boolean wasResumed(List<Request> assumed) {
    List<Request> all = Stream.concat(attempts.stream(), assumed.stream()).toList();
    return any(
        all,
        later -> later.report().isSuccess() && any(all, each -> wasRejectedBefore(each, later)));
  }

  private static boolean wasRejectedBefore(Request earlier, Request later) {
    return earlier.report().isRejection()
        ? earlier.generation() < later.generation()
        : wasNamedBefore(earlier, later);
  }

  /** Once an attempt has named its operation on time, only a rejection lets another one begin. */
  private static boolean wasNamedBefore(Request earlier, Request later) {
    return earlier.permit() != null
        && earlier.generation() < later.generation()
        && earlier.firstReport().reference() != null;
  }
}
