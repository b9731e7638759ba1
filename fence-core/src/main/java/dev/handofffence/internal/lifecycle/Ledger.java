package dev.handofffence.internal.lifecycle;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.internal.lifecycle.Fact.Kind.ABSENT;
import static dev.handofffence.internal.lifecycle.Fact.Kind.ACCEPTED;
import static dev.handofffence.internal.lifecycle.Fact.Kind.APPLIED;
import static dev.handofffence.internal.lifecycle.Fact.Kind.NOT_SENT;
import static dev.handofffence.internal.lifecycle.Fact.Kind.REJECTED;
import static dev.handofffence.internal.lifecycle.Fact.Kind.REPLAYED;
import static dev.handofffence.internal.lifecycle.Fact.Kind.UNANSWERED;
import static dev.handofffence.operator.WorkConflict.Kind.DUPLICATE_EFFECT;
import static dev.handofffence.operator.WorkConflict.Kind.MISSING_EFFECT;
import static dev.handofffence.operator.WorkConflict.Kind.POSSIBLE_DUPLICATE;
import static dev.handofffence.operator.WorkConflict.Kind.REJECTED_EFFECT;
import static dev.handofffence.operator.WorkConflict.Kind.UNEXPECTED_EFFECT;
import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingInt;
import static java.util.Comparator.naturalOrder;
import static java.util.Comparator.nullsLast;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.lifecycle.Fact.Source;
import dev.handofffence.internal.store.Envelope;
import dev.handofffence.operator.PermitState;
import dev.handofffence.operator.WorkConflict;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers "did the effect happen?" from the facts of one job (protocol section 5). The answers do
 * not depend on the order of the facts. Immutable.
 *
 * <p>A <em>request</em> is something that may have reached the provider: an attempt, or the
 * attempts that a failover may have lost. An <em>operation</em> is what a request creates at the
 * provider, such as a payment, and is identified by its reference.
 *
 * <p>An attempt that is still running has reported nothing, so the answers leave it out. It can
 * only explain a success that is reported early.
 */
final class Ledger {

  /**
   * A contradiction among the facts.
   *
   * @param subject distinguishes conflicts of the same kind
   */
  record Conflict(WorkConflict.Kind kind, String subject) {}

  /** The rejection that a request received, or that a lookup found for the whole job. */
  record Rejection(int generation, int revision, String code) {}

  /** How a reported success agrees with the other facts. */
  private enum Standing {
    CONFIRMED,
    CONTRADICTED,
    UNEXPLAINED
  }

  private final List<Permit> permits;

  /** The facts that are not stored in a permit. */
  private final List<Fact> outcomes;

  private final Declaration present;

  /** One fact per request: a loss, or the last word of an attempt that may have been sent. */
  private final List<Fact> requests;

  /** What the attempts and everybody else reported. */
  private final List<Fact> reports = new ArrayList<>();

  /** The reported successes, except those that an operator has since ruled out. */
  private final List<Fact> successes;

  /** The requests that may have created an operation that nobody has seen. */
  private final List<Fact> openRequests;

  private final Optional<String> openOperation;
  private final Effect effect;

  /**
   * Creates a ledger.
   *
   * @param enqueued the declaration with which the job was enqueued
   */
  Ledger(List<Permit> permits, List<Fact> outcomes, Declaration enqueued) {
    this.permits = List.copyOf(permits);
    this.outcomes = List.copyOf(outcomes);
    this.present = present(permits, enqueued);
    for (Permit permit : permits) {
      // An attempt's late report replaces what was assumed when its lease ended.
      if (permit.report() != null && lateReport(permit.generation()).isEmpty()) {
        reports.add(permit.report());
      }
    }
    reports.addAll(only(outcomes, fact -> !fact.isListing()));
    this.requests = only(reports, fact -> fact.declaration() != null && !fact.is(NOT_SENT));
    this.successes =
        only(
            reports,
            fact ->
                fact.is(APPLIED)
                    && outcomes.stream().noneMatch(finding -> overrules(finding, fact)));
    this.openRequests =
        only(
            requests,
            each -> !isAnswered(each) && !isRuledOut(each) && answerWithSameKey(each).isEmpty());
    this.openOperation =
        requests.isEmpty() ? Optional.empty() : openOperations().max(naturalOrder());
    this.effect = deriveEffect();
  }

  /** Returns the declaration of the last worker that claimed a job. */
  static Declaration present(List<Permit> permits, Declaration enqueued) {
    return permits.isEmpty()
        ? enqueued
        : Collections.max(permits, comparingInt(Permit::generation)).declaration();
  }

  /**
   * Filters with a loop, because these lists are usually empty and streams cost more than the rule.
   */
  private static List<Fact> only(List<Fact> facts, Predicate<Fact> condition) {
    List<Fact> matching = new ArrayList<>();
    for (Fact fact : facts) {
      if (condition.test(fact)) {
        matching.add(fact);
      }
    }
    return matching;
  }

  private Effect deriveEffect() {
    if (!only(successes, success -> standing(success) == Standing.CONFIRMED).isEmpty()) {
      return Effect.YES;
    }
    return hasSuccess() || openOperation.isPresent() || !openRequests.isEmpty()
        ? Effect.UNKNOWN
        : Effect.NO;
  }

  Effect effect() {
    return effect;
  }

  /** Whether anyone has reported a success, even a doubtful one. */
  boolean hasSuccess() {
    return !successes.isEmpty();
  }

  /** Whether a success was reported that the other facts contradict or cannot explain. */
  boolean isDisputed() {
    return hasSuccess() && effect() != Effect.YES;
  }

  /**
   * Returns the accepted operation whose outcome is missing; the last by name if there are more.
   */
  Optional<String> openOperation() {
    return openOperation;
  }

  /**
   * Returns the operation to look at: the one that was applied, or else the open one. An operation
   * without an effect is returned only if the job had no effect. An operator who looked it up would
   * otherwise draw that conclusion.
   */
  Optional<String> reference() {
    return successes.stream()
        .filter(success -> success.reference() != null)
        .min(comparing(this::standing).thenComparingInt(Fact::revision))
        .map(Fact::reference)
        .or(this::openOperation)
        .or(() -> effect() == Effect.NO || isDisputed() ? lastReference() : Optional.empty());
  }

  private Optional<String> lastReference() {
    return reports.stream()
        .filter(fact -> fact.reference() != null)
        .max(comparing((Fact fact) -> fact.source() == Source.WORKER).thenComparing(Fact::revision))
        .map(Fact::reference);
  }

  /** Returns the result of the effect. The attempt that ended the job takes precedence. */
  byte @Nullable [] result() {
    for (Fact success : only(successes, each -> standing(each) == Standing.CONFIRMED)) {
      if (success.result() != null) {
        return success.result();
      }
    }
    return null;
  }

  /** Returns the declaration of the last worker that claimed the job. */
  Declaration present() {
    return present;
  }

  /**
   * Returns the time before which the next attempt must start: {@link Instant#MIN} if the job may
   * not send, and {@link Instant#MAX} if there is no limit.
   */
  Instant sendUntil(Duration timeout) {
    return sendUntil(timeout, Integer.MAX_VALUE);
  }

  /**
   * Like {@link #sendUntil(Duration)}, for the attempt with the given generation. It ignores later
   * attempts that a failover may have lost, because they cannot have begun while this attempt's
   * lease was valid.
   */
  Instant sendUntil(Duration timeout, int generation) {
    if (hasSuccess() || openOperation().isPresent()) {
      return Instant.MIN;
    }
    Instant until = Instant.MAX;
    for (Fact request : only(openRequests, each -> each.generation() < generation)) {
      boolean mayRepeat = request.is(REPLAYED) || request.declared().allowsRepeats();
      until =
          Instants.earliest(
              until, mayRepeat ? present.repeatUntil(request.declared(), timeout) : Instant.MIN);
    }
    return until;
  }

  /** Returns the declaration of the open request whose idempotency window began first. */
  Optional<Declaration> earliestOpenRequest() {
    return openRequests.stream()
        .map(Fact::declared)
        .min(comparing(Declaration::windowStart, nullsLast(naturalOrder())));
  }

  /** Returns the failover that made the effect unknown, if it was known before that failover. */
  OptionalInt failover() {
    int id =
        openRequests.isEmpty()
            ? 0
            : Collections.min(openRequests, comparingInt(Fact::generation)).failover();
    return id > 0 ? OptionalInt.of(id) : OptionalInt.empty();
  }

  /** Returns the workers of the open attempts that have not reported back. */
  List<UUID> silentSenders() {
    return openRequests.stream()
        .filter(request -> !request.isLoss() && lateReport(request.generation()).isEmpty())
        .flatMap(request -> permit(request.generation()).stream())
        .filter(Permit::hasAssumedReport)
        .map(Permit::owner)
        .toList();
  }

  boolean hasOpenAttempt() {
    return openRequests.stream().anyMatch(request -> !request.isLoss());
  }

  List<Fact> openLosses() {
    return openRequests.stream().filter(Fact::isLoss).toList();
  }

  /** Whether only a person may decide an unknown effect. */
  boolean needsOperator() {
    return isDisputed()
        || present.safety() == MANUAL_RESOLUTION
        || openRequests.stream()
            .anyMatch(request -> request.declared().safety() == MANUAL_RESOLUTION);
  }

  /** Whether an operator has ruled out an effect, and no attempt has been made since. */
  boolean wasRuledOutByOperator() {
    int lastAttempt =
        reports.stream()
            .filter(fact -> fact.source() == Source.WORKER && !outcomes.contains(fact))
            .mapToInt(Fact::revision)
            .max()
            .orElse(0);
    return outcomes.stream()
        .anyMatch(
            fact ->
                (fact.is(ABSENT) || fact.is(REJECTED))
                    && fact.source() == Source.OPERATOR
                    && fact.revision() > lastAttempt);
  }

  /** Returns the code of the most recent rejection. */
  String rejectionCode() {
    return rejection()
        .map(Rejection::code)
        .or(() -> rejections().max(comparingInt(Fact::revision)).map(Fact::code))
        .orElse("rejected");
  }

  /** Returns the rejection of the last request that an attempt sent. */
  Optional<Rejection> rejection() {
    if (only(reports, fact -> fact.is(REJECTED)).isEmpty()) {
      return Optional.empty();
    }
    Optional<Fact> last = attempts().max(comparingInt(this::position));
    Optional<Fact> own = last.flatMap(this::rejectionOf);
    if (own.isPresent()) {
      return own.map(fact -> rejection(last.get().generation(), fact));
    }
    return outcomes.stream()
        .filter(fact -> fact.is(REJECTED) && fact.rulesOutRequests())
        .filter(fact -> fact.revision() > last.map(this::position).orElse(0))
        .max(comparingInt(Fact::revision))
        .map(fact -> rejection(0, fact));
  }

  private static Rejection rejection(int generation, Fact fact) {
    return new Rejection(generation, fact.revision(), requireNonNullElse(fact.code(), "rejected"));
  }

  /** Orders attempts by the revision at which their claims ended. */
  private int position(Fact attempt) {
    return permit(attempt.generation()).map(Permit::report).orElse(attempt).revision();
  }

  /** Whether a fact adds nothing. An operator's fact always does, because it settles a dispute. */
  boolean knows(Fact fact) {
    Stream<Fact> same =
        reports.stream()
            .filter(known -> known.kind() == fact.kind())
            .filter(known -> Objects.equals(known.reference(), fact.reference()));
    return switch (fact.source()) {
      case WORKER ->
          same.anyMatch(
              known ->
                  known.generation() == fact.generation()
                      && Objects.equals(known.code(), fact.code()));
      case APPLICATION, SETTLEMENT -> fact.reference() != null && same.findAny().isPresent();
      // Unlike a webhook, a lookup cannot be a late copy of a superseded rejection.
      case RECONCILER ->
          fact.reference() != null
              && same.anyMatch(known -> !known.is(REJECTED) || !isSuperseded(known));
      case OPERATOR, STORE -> false;
    };
  }

  /** Returns what an attempt has reported or, failing that, what was assumed about it. */
  Optional<Fact.Kind> reportOf(int generation) {
    return lateReport(generation).or(() -> permit(generation).map(Permit::report)).map(Fact::kind);
  }

  /** Whether a failover or restore may have lost commits after the given claim. */
  boolean hasLossAfter(int generation) {
    return requests.stream().anyMatch(each -> each.isLoss() && each.generation() > generation);
  }

  /** Whether the job can have created at most one operation. */
  boolean hasSingleRequest() {
    return requests.size() == 1 && !hasLoss();
  }

  /** Returns the state of a settled permit while its job has not succeeded. */
  PermitState stateOf(Permit permit) {
    List<Fact> open =
        only(
            requests,
            each ->
                !each.isLoss() && each.generation() == permit.generation() && mayHaveEffect(each));
    return !open.isEmpty() ? PermitState.UNRESOLVED : PermitState.NO_EFFECT;
  }

  /** Returns the attempt that most likely had the effect of a job that has succeeded. */
  Optional<Permit> creditedPermit() {
    return attempts()
        .filter(attempt -> attempt.generation() > 0 && mayHaveEffect(attempt))
        .max(comparing(this::wasApplied).thenComparingInt(Fact::generation))
        .flatMap(attempt -> permit(attempt.generation()));
  }

  /** Whether a settlement report has listed a success of the job. */
  boolean isListed() {
    return outcomes.stream()
        .anyMatch(
            fact ->
                fact.is(Fact.Kind.LISTED)
                    || (fact.is(APPLIED) && fact.source() == Source.SETTLEMENT));
  }

  /** Whether a settlement report lacks the job's success, and no other report lists it. */
  boolean isMissing() {
    return !only(outcomes, fact -> fact.is(Fact.Kind.UNLISTED)).isEmpty() && !isListed();
  }

  /** Returns the contradictions among the facts. */
  Set<Conflict> conflicts() {
    Set<Conflict> conflicts = new HashSet<>();
    if (successes.isEmpty() && requests.isEmpty()) {
      return conflicts;
    }
    for (Fact success : successes) {
      String operation = requireNonNullElse(success.reference(), "");
      Standing standing = standing(success);
      if (standing == Standing.CONTRADICTED) {
        conflicts.add(new Conflict(REJECTED_EFFECT, operation));
      } else if (standing == Standing.UNEXPLAINED || isUnexpected(success)) {
        conflicts.add(new Conflict(UNEXPECTED_EFFECT, operation));
      }
    }
    attempts()
        .filter(attempt -> attempt.is(ACCEPTED) && mayHaveEffect(attempt))
        .filter(this::isUnexpected)
        .forEach(late -> conflicts.add(new Conflict(UNEXPECTED_EFFECT, subject(late))));
    long effects = countEffects();
    if (effects > 1) {
      conflicts.add(new Conflict(DUPLICATE_EFFECT, Long.toString(effects)));
    }
    if (hasSuccess() && attempts().filter(this::mayHaveEffect).count() > 1) {
      openRequests.stream()
          .filter(request -> request.is(UNANSWERED) && !request.declared().allowsRepeats())
          .forEach(open -> conflicts.add(new Conflict(POSSIBLE_DUPLICATE, subject(open))));
    }
    if (isMissing()) {
      conflicts.add(new Conflict(MISSING_EFFECT, ""));
    }
    return conflicts;
  }

  private static String subject(Fact attempt) {
    return requireNonNullElse(attempt.reference(), "attempt " + attempt.generation());
  }

  // Requests

  private Stream<Fact> attempts() {
    return requests.stream().filter(request -> !request.isLoss());
  }

  private boolean hasLoss() {
    return requests.stream().anyMatch(Fact::isLoss);
  }

  private Optional<Permit> permit(int generation) {
    return permits.stream().filter(permit -> permit.generation() == generation).findAny();
  }

  private Optional<Fact> lateReport(int generation) {
    List<Fact> late =
        only(outcomes, fact -> fact.source() == Source.WORKER && fact.generation() == generation);
    return late.isEmpty() ? Optional.empty() : Optional.of(late.get(0));
  }

  private static boolean isAnswered(Fact request) {
    return !request.is(UNANSWERED) && !request.isLoss();
  }

  private boolean isRuledOut(Fact request) {
    return outcomes.stream()
        .anyMatch(lookup -> lookup.rulesOutRequests() && lookup.revision() > request.revision());
  }

  /**
   * Returns the answer to a later request with the same live key. If this request had created an
   * operation, the provider would have answered with that operation.
   */
  private Optional<Fact> answerWithSameKey(Fact request) {
    return attempts()
        .filter(later -> isAnswered(later) && later.declared().sharesKeyWith(request.declared()))
        .filter(later -> later.generation() > Math.max(0, request.generation()))
        .filter(later -> position(later) > request.revision())
        .min(comparingInt(Fact::generation));
  }

  private boolean mayHaveEffect(Fact request) {
    if (isAnswered(request)) {
      return wasApplied(request) || (request.is(ACCEPTED) && rejectionOf(request).isEmpty());
    }
    return !isRuledOut(request) && answerWithSameKey(request).map(this::mayHaveEffect).orElse(true);
  }

  private boolean wasApplied(Fact attempt) {
    return successes.stream()
        .anyMatch(success -> success.equals(attempt) || isSameOperation(success, attempt));
  }

  private Optional<Fact> rejectionOf(Fact attempt) {
    return attempt.is(REJECTED)
        ? Optional.of(attempt)
        : rejections()
            .filter(rejection -> isSameOperation(rejection, attempt))
            .min(comparingInt(Fact::revision));
  }

  /**
   * Returns the requests that can have caused a success whose operation no attempt has named. Lost
   * attempts began after everything that had been reported before the loss.
   */
  private List<Fact> possibleOrigins(Fact success) {
    int reportedAt = success.source() == Source.WORKER ? position(success) : success.revision();
    return requests.stream()
        .filter(request -> request.reference() == null)
        .filter(request -> !request.isLoss() || request.revision() < reportedAt)
        .toList();
  }

  private boolean isSending() {
    return permits.stream()
        .filter(permit -> permit.report() == null && lateReport(permit.generation()).isEmpty())
        .anyMatch(Permit::wasAbleToSend);
  }

  // Operations

  private static boolean isSameOperation(Fact fact, Fact other) {
    return fact.reference() != null && fact.reference().equals(other.reference());
  }

  /** Whether an attempt has named the fact's operation as its own. */
  private boolean isLinked(Fact fact) {
    return attempts().anyMatch(attempt -> isSameOperation(attempt, fact));
  }

  private Stream<Fact> rejections() {
    return reports.stream().filter(fact -> fact.is(REJECTED) && !isSuperseded(fact));
  }

  /** Whether an operator has retried the job, and the provider has accepted the operation again. */
  private boolean isSuperseded(Fact rejection) {
    Optional<Permit> first =
        permits.stream()
            .filter(
                permit -> permit.report() != null && isSameOperation(rejection, permit.report()))
            .min(comparingInt(Permit::generation));
    return first.isPresent()
        && attempts()
            .filter(later -> later.is(ACCEPTED) && isSameOperation(rejection, later))
            .filter(later -> later.generation() > first.get().generation())
            .anyMatch(later -> canBeOlder(rejection, later));
  }

  /** When a webhook or a late report arrives says nothing about which attempt it concerns. */
  private boolean canBeOlder(Fact rejection, Fact attempt) {
    return switch (rejection.source()) {
      case APPLICATION, SETTLEMENT -> true;
      case WORKER -> rejection.generation() < attempt.generation();
      case RECONCILER, OPERATOR, STORE -> rejection.revision() < position(attempt);
    };
  }

  private static boolean overrules(Fact finding, Fact success) {
    return finding.source() == Source.OPERATOR
        && finding.revision() > success.revision()
        && (finding.rulesOutRequests()
            || (finding.is(REJECTED) && isSameOperation(finding, success)));
  }

  private Stream<String> openOperations() {
    return attempts()
        .filter(attempt -> attempt.is(ACCEPTED) && rejectionOf(attempt).isEmpty())
        .filter(attempt -> !wasApplied(attempt))
        .map(attempt -> requireNonNull(attempt.reference()));
  }

  private Standing standing(Fact success) {
    if (success.source() == Source.OPERATOR
        && rejections().noneMatch(rejection -> rejection.revision() > success.revision())) {
      return Standing.CONFIRMED; // the operator knew of every rejection
    }
    return success.reference() == null ? standingOfUnnamed(success) : standingOfNamed(success);
  }

  private Standing standingOfNamed(Fact success) {
    if (rejections().anyMatch(rejection -> isSameOperation(rejection, success))) {
      // Some providers let a later attempt complete an operation that they had rejected.
      boolean wasResumed =
          attempts()
              .filter(later -> later.is(APPLIED) && isSameOperation(later, success))
              .anyMatch(
                  later ->
                      attempts()
                          .filter(earlier -> isSameOperation(earlier, later))
                          .anyMatch(earlier -> earlier.generation() < later.generation()));
      return wasResumed ? Standing.CONFIRMED : Standing.CONTRADICTED;
    }
    List<Fact> origins = possibleOrigins(success);
    if (isLinked(success) || isSending() || origins.stream().anyMatch(each -> !each.is(REJECTED))) {
      return Standing.CONFIRMED;
    }
    return origins.isEmpty() ? Standing.UNEXPLAINED : Standing.CONTRADICTED;
  }

  /** A success without a reference stands if the job can have an operation that is not rejected. */
  private Standing standingOfUnnamed(Fact unnamed) {
    boolean hasLiveOperation =
        openOperation().isPresent()
            || successes.stream()
                .filter(success -> success.reference() != null)
                .anyMatch(success -> standingOfNamed(success) == Standing.CONFIRMED);
    long rejected =
        countOperations(rejections().filter(fact -> fact.reference() != null && !isLinked(fact)));
    // A request that was answered under the same key has no operation of its own, unless that key
    // was only assumed to be live.
    List<Fact> origins =
        possibleOrigins(unnamed).stream()
            .filter(
                request ->
                    isAnswered(request)
                        || request.is(REPLAYED)
                        || answerWithSameKey(request).isEmpty())
            .toList();
    if (hasLiveOperation
        || isSending()
        || origins.size() > rejected
        || origins.stream().anyMatch(Fact::isLoss)) {
      return Standing.CONFIRMED;
    }
    return rejections().findAny().isPresent() ? Standing.CONTRADICTED : Standing.UNEXPLAINED;
  }

  /** An idempotent effect that has happened anyway is no surprise, whichever request caused it. */
  private boolean isUnexpected(Fact fact) {
    return hadBeenRuledOut(fact)
        && !(allRequestsAre(ProviderSafety.IDEMPOTENT)
            && successes.stream().anyMatch(other -> !other.equals(fact)));
  }

  /** Whether every request that can be the origin of a fact was thought to have had no effect. */
  private boolean hadBeenRuledOut(Fact fact) {
    if (fact.source() == Source.WORKER) {
      Fact assumed = permit(fact.generation()).map(Permit::report).orElse(fact);
      return !assumed.equals(fact)
          && (assumed.is(NOT_SENT)
              || outcomes.stream()
                  .filter(
                      lookup -> fact.is(APPLIED) ? lookup.rulesOutRequests() : lookup.is(ABSENT))
                  .anyMatch(lookup -> lookup.revision() > assumed.revision()));
    }
    return fact.source() != Source.OPERATOR
        && !isLinked(fact)
        && !isSending()
        && successes.stream().noneMatch(success -> success.source() == Source.OPERATOR)
        && requests.stream().noneMatch(this::mayHaveEffect);
  }

  /**
   * Returns the smallest number of operations that explains the successes and accepted requests.
   */
  private long countEffects() {
    if (!requests.isEmpty() && allRequestsAre(ProviderSafety.IDEMPOTENT)) {
      return 0;
    }
    // After a loss, an operation may look open only because its rejection was lost.
    Stream<Fact> accepted =
        attempts().filter(each -> each.is(ACCEPTED) && mayHaveEffect(each) && !hasLoss());
    List<Fact> named =
        Stream.concat(successes.stream(), accepted)
            .filter(fact -> fact.reference() != null)
            .toList();
    List<Fact> unnamed =
        successes.stream()
            .filter(fact -> fact.source() == Source.WORKER && fact.reference() == null)
            .toList();
    if (allRequestsAre(ProviderSafety.PROVIDER_KEYED)) {
      // The provider answers every request with the same operation, and thus the same result.
      long results =
          Envelope.countDistinct(
              unnamed.stream().map(Fact::result).filter(Objects::nonNull).toList());
      return Math.max(countOperations(named.stream()), results);
    }
    long unlinked = countOperations(named.stream().filter(fact -> !isLinked(fact)));
    return countOperations(named.stream().filter(this::isLinked))
        + Math.max(unlinked, unnamed.size());
  }

  private boolean allRequestsAre(ProviderSafety safety) {
    return requests.stream().allMatch(request -> request.declared().safety() == safety);
  }

  private static long countOperations(Stream<Fact> named) {
    return named.map(Fact::reference).distinct().count();
  }
}
