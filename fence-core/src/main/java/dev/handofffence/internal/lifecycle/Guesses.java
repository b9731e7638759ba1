package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.lifecycle.Fact.Source.RECONCILER;
import static dev.handofffence.internal.lifecycle.Fact.only;
import static java.util.Comparator.comparingInt;
import static java.util.Objects.requireNonNullElse;

import dev.handofffence.ProviderSafety;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Limits what follows from a job's empty lookups (protocol section 7, "The resend"). Such a lookup
 * is a guess, because the provider can be slower than declared. It permits one request in the job's
 * life that no key covers, the <em>resend</em>. Immutable.
 */
final class Guesses {
  private final List<Request> requests;
  private final List<Fact> guesses;
  private final List<Fact> proofs;
  private final Duration timeout;
  private final @Nullable Request resend;

  /**
   * Sorts a job's lookups into guesses and proofs.
   *
   * @param requests the job's requests, of which only proofs have ruled out any
   * @param timeout the maximum duration of an attempt
   */
  Guesses(List<Request> requests, List<Fact> lookups, Duration timeout) {
    this.requests = requests;
    this.guesses = only(lookups, Guesses::isGuess);
    this.proofs = only(lookups, lookup -> !isGuess(lookup));
    this.timeout = timeout;
    this.resend =
        guesses.isEmpty()
            ? null
            : requests.stream()
                .filter(this::reliedOnGuess)
                .min(comparingInt(Request::endedAt))
                .orElse(null);
  }

  static boolean isGuess(Fact lookup) {
    return lookup.is(Fact.Kind.NOT_FOUND);
  }

  private boolean reliedOnGuess(Request later) {
    return !later.isLoss()
        && requests.stream()
            .filter(
                earlier ->
                    !earlier.isLoss() && !earlier.isAnswered() && earlier.answeredBy() == null)
            .filter(earlier -> !covers(later.declared(), earlier))
            .anyMatch(
                earlier ->
                    isBetween(guesses, earlier, later) && !isBetween(proofs, earlier, later));
  }

  private static boolean isBetween(List<Fact> lookups, Request earlier, Request later) {
    return lookups.stream()
        .anyMatch(
            each -> each.rulesOut(earlier.firstReport()) && each.revision() < later.endedAt());
  }

  /** Whether an attempt with this declaration can repeat a request without a second effect. */
  private boolean covers(Declaration attempt, Request earlier) {
    return requireNonNullElse(attempt.windowStart(), Instant.EPOCH)
        .isBefore(coveredUntil(attempt, earlier));
  }

  private Instant coveredUntil(Declaration attempt, Request earlier) {
    return attempt.allowsRepeats() ? attempt.repeatUntil(earlier.declared(), timeout) : Instant.MIN;
  }

  boolean hasResent() {
    return resend != null;
  }

  boolean isResendOpen() {
    return resend != null && resend.isOpen();
  }

  /** Whether a lookup has missed the request. */
  boolean missed(Request request) {
    return !guessesAbout(request).isEmpty();
  }

  private List<Fact> guessesAbout(Request request) {
    return only(guesses, guess -> guess.rulesOut(request.report()));
  }

  /** Whether a lookup has missed the request, and the resend may therefore follow it. */
  boolean excuses(Request request) {
    return missed(request) && (resend == null || request.endedAt() < resend.endedAt());
  }

  /** Whether a guess is enough to conclude that a request had no effect. */
  boolean rulesOut(Request request) {
    for (Fact guess : guessesAbout(request)) {
      if (request.isLoss()
          || (excuses(request) && covers(guess.declared(), request))
          || hasAnswerBetween(request, guess.revision())) {
        return true;
      }
    }
    return false;
  }

  /** Whether the provider has answered a later attempt, and so was working before a lookup. */
  private boolean hasAnswerBetween(Request request, int lookupRevision) {
    return requests.stream()
        .filter(later -> later.isAnswered() && later.endedAt() > request.endedAt())
        .anyMatch(later -> later.report().revision() < lookupRevision);
  }

  /** Whether another empty lookup would add to what is known about an open request. */
  boolean awaitsLookup(Request open) {
    return !missed(open) || hasAnswerBetween(open, Integer.MAX_VALUE);
  }

  /**
   * Whether the job has sent a request that no key covers after one that a lookup may have missed.
   */
  boolean needsFollowUp() {
    return unprovenAttempts().anyMatch(this::hasUncheckedRepeat);
  }

  /**
   * Returns the attempts whose claim ended without an answer, and that may have had an effect if
   * the lookups lag. A late success or timeout does not undo what the job has sent in the meantime.
   */
  private Stream<Request> unprovenAttempts() {
    return attempts()
        .filter(each -> !each.isAnswered() || (each.isLate() && !each.report().isRejection()))
        .filter(each -> each.answeredBy() == null)
        .filter(
            each ->
                proofs.stream()
                    .filter(proof -> proof.rulesOut(each.report()))
                    .allMatch(proof -> isDoubtful(proof, each)));
  }

  /** Returns the guesses and doubtful rejections since an attempt's claim ended. */
  private List<Fact> possibleMisses(Request attempt) {
    return Stream.concat(
            guesses.stream().filter(guess -> guess.rulesOut(attempt.firstReport())),
            proofs.stream().filter(proof -> isDoubtful(proof, attempt)))
        .toList();
  }

  /** A lookup checks only the repeats that the provider had answered before it. */
  private boolean hasUncheckedRepeat(Request attempt) {
    List<Fact> misses = possibleMisses(attempt);
    return !misses.isEmpty()
        && attempts()
            .filter(later -> isUncoveredRepeat(later, attempt) && later.answeredBy() == null)
            .anyMatch(later -> misses.stream().noneMatch(miss -> isAnsweredBefore(later, miss)));
  }

  private static boolean isAnsweredBefore(Request request, Fact lookup) {
    return request.isAnswered() && request.report().revision() < lookup.revision();
  }

  /**
   * Whether no lookup has checked, after the resend's answer, the guess that permitted it. The
   * missed attempt may have reported its timeout only after that guess.
   */
  private boolean isResendUnchecked() {
    return hasResent()
        && openAttempts()
            .filter(each -> guesses.stream().anyMatch(guess -> guess.rulesOut(each.firstReport())))
            .anyMatch(
                attempt ->
                    guessesAbout(attempt).stream()
                        .noneMatch(guess -> hasAnswerBetween(attempt, guess.revision())));
  }

  /**
   * Returns the unanswered attempts that only a reconciler's rejection has closed, although that
   * can be the rejection of another request. The lookup would then have missed them. An attempt
   * still counts if its late timeout has reopened it.
   */
  private Stream<Request> doubtfullyRejected() {
    if (proofs.isEmpty()) {
      return Stream.empty();
    }
    return unprovenAttempts()
        .filter(each -> !each.isAnswered())
        .filter(each -> proofs.stream().anyMatch(proof -> isDoubtful(proof, each)));
  }

  private boolean isDoubtful(Fact proof, Request attempt) {
    return proof.isRejection()
        && proof.source() == RECONCILER
        && proof.rulesOut(attempt.firstReport())
        && requests.stream()
            .anyMatch(
                other ->
                    (other.isLoss() || isUncoveredRepeat(other, attempt))
                        ? proof.rulesOut(other.firstReport())
                        : isUncoveredRepeat(attempt, other));
  }

  private boolean isUncoveredRepeat(Request later, Request earlier) {
    return later.endedAt() > earlier.endedAt() && !covers(later.declared(), earlier);
  }

  private Stream<Request> attempts() {
    return requests.stream().filter(each -> !each.isLoss());
  }

  private Stream<Request> openAttempts() {
    return attempts().filter(Request::isOpen);
  }

  /** Whether the lookup before an attempt cannot tell a new rejection from an old one. */
  boolean expectsOldRejection() {
    return hasResent() || doubtfullyRejected().findAny().isPresent();
  }

  /**
   * Whether a failover may have lost the resend, or the retry after a doubtful rejection. It can
   * have lost the lookup too, so any attempt counts that had ended unanswered before a loss, and
   * that no key covers until the given time.
   *
   * @param canGuess whether the contract's reconciler can have made a guess that is not on record
   */
  boolean mayHaveLostResend(Instant now, boolean canGuess) {
    return unprovenAttempts()
        .filter(each -> canGuess || !possibleMisses(each).isEmpty())
        .filter(each -> each.declared().safety() != ProviderSafety.MANUAL_RESOLUTION)
        .anyMatch(attempt -> hasUncoveredLossAfter(attempt, now));
  }

  private boolean hasUncoveredLossAfter(Request attempt, Instant now) {
    return requests.stream()
        .filter(each -> each.isLoss() && each.endedAt() > attempt.endedAt())
        .anyMatch(loss -> !now.isBefore(coveredUntil(loss.declared(), attempt)));
  }

  /**
   * Whether an attempt is the resend, or a retry that relies on its guess or a doubtful rejection.
   */
  boolean isResend(Declaration attempt) {
    boolean reliesOnGuess =
        (!hasResent() || (!isResendOpen() && isResendUnchecked()))
            && !missedAttempts().stream().allMatch(each -> covers(attempt, each));
    return reliesOnGuess || !doubtfullyRejected().allMatch(each -> covers(attempt, each));
  }

  /** Returns from when an attempt with the given declaration is the resend, if it can be. */
  Optional<Instant> resendFrom(Declaration attempt) {
    Instant from = Instant.MAX;
    for (Request earlier : missedAttempts()) {
      from = Instants.earliest(from, coveredUntil(attempt, earlier));
    }
    return hasResent() || from.equals(Instant.MAX) ? Optional.empty() : Optional.of(from);
  }

  private List<Request> missedAttempts() {
    return openAttempts().filter(this::missed).toList();
  }
}
