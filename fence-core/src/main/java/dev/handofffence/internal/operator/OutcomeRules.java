package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.internal.operator.OperatorSql.toText;

import dev.handofffence.OutcomeStatus;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Decision;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.operator.WorkConflict;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines what a newly reported outcome means for a job: whether it is a duplicate, whether it
 * conflicts with what is stored about the job, and which state follows (protocol section 7).
 *
 * <p>An operation is one request as the provider knows it, identified by its reference. Several
 * attempts of a job can create several operations.
 */
final class OutcomeRules {

  private final Outcome outcome;
  private final LockedWork work;
  private final List<Row> permits;
  private final List<Row> earlier;
  private final boolean mayHaveLostAttempt;

  /** The last permit that matches the outcome's claim or reference. */
  private final Optional<Row> matchingPermit;

  /**
   * Creates the rules for a new outcome. The job's permits and earlier outcomes must be sorted
   * oldest first.
   *
   * @param mayHaveLostAttempt whether the job may have had an attempt that no unresolved permit
   *     represents
   */
  OutcomeRules(
      Outcome outcome,
      LockedWork work,
      List<Row> permits,
      List<Row> earlier,
      boolean mayHaveLostAttempt) {
    this.outcome = outcome;
    this.work = work;
    this.permits = permits;
    this.earlier = earlier;
    this.mayHaveLostAttempt = mayHaveLostAttempt;
    this.matchingPermit = permits.stream().filter(this::matches).reduce((first, last) -> last);
  }

  /**
   * Whether the outcome is about the permit's attempt. The claim of a job that a failover has lost
   * matches no permit of the repeated job, whose lease generations start again at 1.
   */
  private boolean matches(Row permit) {
    Claim claim = outcome.claim();
    return claim == null
        ? hasReference(permit.get(PERMIT.REFERENCE))
        : claim.workId().equals(work.id())
            && claim.leaseGeneration() == permit.get(PERMIT.LEASE_GENERATION)
            && claim.leaseOwner().equals(permit.get(PERMIT.LEASE_OWNER));
  }

  private boolean hasReference(@Nullable String reference) {
    return reference != null && reference.equals(outcome.reference());
  }

  /** Returns the lease generation that the outcome applies to, or 0 if it is unknown. */
  int generation() {
    return matchingPermit.map(permit -> permit.get(PERMIT.LEASE_GENERATION)).orElse(0);
  }

  /** Whether the same source has already reported this outcome. */
  boolean isRepeated() {
    return earlier(outcome.kind())
        .filter(row -> outcome.source().equals(row.get(OUTCOME.SOURCE)))
        .filter(row -> Objects.equals(outcome.reference(), row.get(OUTCOME.REFERENCE)))
        .anyMatch(
            row -> outcome.claim() == null || row.get(OUTCOME.LEASE_GENERATION) == generation());
  }

  /**
   * Returns the code with which the provider rejected the outcome's operation, if it did. For a
   * pending outcome that arrives late, the rejection may already be stored.
   */
  Optional<String> rejection() {
    return switch (outcome.kind()) {
      case APPLIED -> Optional.empty();
      case REJECTED -> Optional.ofNullable(outcome.code());
      case PENDING -> earlierRejection();
    };
  }

  private Optional<String> earlierRejection() {
    return earlier(Outcome.Kind.REJECTED)
        .filter(row -> hasReference(row.get(OUTCOME.REFERENCE)))
        .map(row -> row.get(OUTCOME.CODE))
        .findFirst();
  }

  /** Returns how the outcome contradicts what is stored about the job, or null if it does not. */
  WorkConflict.@Nullable Kind conflict() {
    if (rejection().isPresent()) {
      return outcome.kind() == Outcome.Kind.REJECTED && rejectsEffect()
          ? WorkConflict.Kind.REJECTED_EFFECT
          : null;
    } else if (hasEffect()) {
      return isSecondEffect() ? WorkConflict.Kind.DUPLICATE_EFFECT : null;
    }
    if (outcome.kind() == Outcome.Kind.PENDING
        && work.view().rejected()
        && (isKeyed() || matchesLastPermit())) {
      return null; // the operation was accepted before it was rejected
    }
    boolean wasRuledOut =
        work.isFailedOrCanceled()
            || matchingPermitIs(PermitState.no_effect)
            || earlierRejection().isPresent();
    return wasRuledOut ? WorkConflict.Kind.UNEXPECTED_EFFECT : null;
  }

  private boolean hasEffect() {
    return work.is(WorkState.SUCCEEDED) || earlier(Outcome.Kind.APPLIED).findAny().isPresent();
  }

  /** Whether the rejected operation is the one that was recorded as applied. */
  private boolean rejectsEffect() {
    return hasEffect()
        && appliedReference()
            .map(this::hasReference)
            .orElse(!matchingPermitIs(PermitState.no_effect));
  }

  /** Whether the outcome reports an effect in addition to the one that is already recorded. */
  private boolean isSecondEffect() {
    if (work.is(ProviderSafety.IDEMPOTENT)) {
      return false;
    }
    Optional<String> applied = appliedReference();
    if (applied.isPresent() && outcome.reference() != null) {
      return !hasReference(applied.get());
    }
    return matchingPermitIs(PermitState.no_effect)
        || (outcome.claim() != null && reportedSuccesses().anyMatch(this::isOtherEffect));
  }

  /** Returns the results of the successes that other attempts reported. */
  private Stream<Optional<byte[]>> reportedSuccesses() {
    return Stream.concat(
        permits(PermitState.applied)
            .filter(permit -> permit.get(PERMIT.RESOLVED_AT) == null)
            .filter(permit -> permit.get(PERMIT.LEASE_OWNER) != null)
            .map(permit -> Optional.ofNullable(permit.get(PERMIT.RESULT))),
        earlier(Outcome.Kind.APPLIED)
            .filter(row -> Outcome.WORKER.equals(row.get(OUTCOME.SOURCE)))
            .map(row -> Optional.ofNullable(row.get(OUTCOME.RESULT))));
  }

  /**
   * Whether another attempt's success, with the given result, is a separate effect. If the provider
   * deduplicates requests, only a different result shows a separate effect.
   */
  private boolean isOtherEffect(Optional<byte[]> result) {
    return !isKeyed()
        || (result.isPresent()
            && outcome.result() != null
            && !Arrays.equals(result.get(), outcome.result().bytes()));
  }

  /** Returns the reference of the operation that is recorded as applied, if it is known. */
  private Optional<String> appliedReference() {
    return Stream.concat(
            earlier(Outcome.Kind.APPLIED).map(row -> row.get(OUTCOME.REFERENCE)),
            permits(PermitState.applied).map(permit -> permit.get(PERMIT.REFERENCE)))
        .filter(Objects::nonNull)
        .findFirst();
  }

  /**
   * Returns how the state of the job changes, or null if it stays the same. Finished and running
   * jobs always keep their state.
   */
  @Nullable Decision decision() {
    if (work.view().state().isTerminal() || work.isLeased()) {
      return null;
    } else if (rejection().isEmpty()) {
      return outcome.kind() == Outcome.Kind.APPLIED ? Decision.APPLIED : Decision.ACCEPTED;
    }
    // The job can fail only if the rejection applies to every attempt that is still unresolved.
    boolean coversAllUnresolved =
        permits(PermitState.unresolved)
            .allMatch(permit -> matches(permit) || (isKeyed() && !isOtherOperation(permit)));
    boolean rejectsOpenOperation =
        matchingPermitIs(PermitState.unresolved) || rejectsOperationOfLostPermit();
    if (!coversAllUnresolved || !rejectsOpenOperation) {
      return null;
    } else if (isKeyed() || (matchingPermit.isPresent() && !mayHaveLostAttempt)) {
      // If the provider deduplicates, the rejection also covers lost attempts.
      return Decision.FAILED;
    }
    // A lost attempt may have had an effect, so the job must be suspended. ACCEPTED means "keep the
    // job pending for outcome.timeout(), then suspend it". That timeout is zero for a rejection, so
    // ACCEPTED suspends the job immediately.
    return outcome.kind() == Outcome.Kind.REJECTED && work.awaitsOutcome()
        ? Decision.ACCEPTED
        : null;
  }

  /**
   * Whether the rejected operation is the job's only pending one and has no permit. A permit can be
   * missing because a failover has lost it.
   */
  private boolean rejectsOperationOfLostPermit() {
    Set<String> open = references(Outcome.Kind.PENDING);
    open.removeAll(references(Outcome.Kind.REJECTED));
    return matchingPermit.isEmpty()
        && work.awaitsOutcome()
        && open.size() == 1
        && open.contains(outcome.reference());
  }

  private Set<String> references(Outcome.Kind kind) {
    return earlier(kind)
        .map(row -> row.get(OUTCOME.REFERENCE))
        .collect(Collectors.toCollection(HashSet::new));
  }

  private boolean isOtherOperation(Row permit) {
    String reference = permit.get(PERMIT.REFERENCE);
    return reference != null && !hasReference(reference);
  }

  /**
   * Returns the {@link OutcomeStatus} to report to the caller. The outcome must not be {@linkplain
   * #isRepeated repeated}.
   */
  OutcomeStatus status() {
    if (conflict() != null) {
      return OutcomeStatus.CONFLICT;
    } else if (decision() != null && decision() != Decision.ACCEPTED) {
      return OutcomeStatus.COMPLETED;
    }
    boolean isKnown = rejection().isPresent() ? work.isFailedOrCanceled() : hasEffect();
    return isKnown ? OutcomeStatus.DUPLICATE : OutcomeStatus.RECORDED;
  }

  private boolean matchesLastPermit() {
    return matchingPermit.isPresent() && matches(permits.get(permits.size() - 1));
  }

  private boolean isKeyed() {
    return work.is(ProviderSafety.PROVIDER_KEYED);
  }

  private boolean matchingPermitIs(PermitState state) {
    return matchingPermit.filter(permit -> permit.get(PERMIT.STATE) == state).isPresent();
  }

  private Stream<Row> permits(PermitState state) {
    return permits.stream().filter(permit -> permit.get(PERMIT.STATE) == state);
  }

  private Stream<Row> earlier(Outcome.Kind kind) {
    return earlier.stream().filter(row -> toText(kind).equals(row.get(OUTCOME.KIND)));
  }
}
