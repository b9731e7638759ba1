package dev.handofffence.internal.operator;

import static dev.handofffence.internal.operator.OperatorSql.toText;

import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.dispatch.Decision;
import dev.handofffence.internal.operator.SearchSql.Candidates;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkStatus;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A command that changes the state of jobs, with its arguments and preconditions (protocol section
 * 7). {@link CommandBatch} executes it.
 *
 * @param kind the name of the command in the audit records
 * @param decision the change to apply to each job
 * @param filter how the caller selected the jobs
 * @param code the code to store if the command finishes a job
 * @param result the result of the effect, or null if there is none
 * @param wasRestored whether to assume that the database was restored from a backup, which makes
 *     the jobs of earlier epochs ambiguous. The value is false only in a release command for which
 *     the operator has declared that there was no restore.
 * @param startTime the new start time; used only by a reschedule
 */
record CommandSpec(
    String kind,
    Decision decision,
    WorkFilter filter,
    String code,
    @Nullable EncodedResult result,
    boolean wasRestored,
    Instant startTime) {

  /** The kind of command that records an operator's evidence. */
  static final String RESOLVE = "resolve";

  /** The kind of command that records a reconciler's evidence. */
  static final String RECONCILE = "reconcile";

  static CommandSpec cancel(WorkFilter filter) {
    return new CommandSpec(
        "cancel", Decision.CANCELED, filter, "cancel", null, true, Instant.EPOCH);
  }

  static CommandSpec retry(WorkFilter filter) {
    return new CommandSpec("retry", Decision.RETRIED, filter, "retry", null, true, Instant.EPOCH);
  }

  static CommandSpec reschedule(WorkFilter filter, Instant startTime) {
    return new CommandSpec(
        "reschedule", Decision.RESCHEDULED, filter, "reschedule", null, true, startTime);
  }

  static CommandSpec release(WorkFilter filter, boolean wasRestored) {
    return new CommandSpec(
        "release", Decision.RELEASED, filter, "release", null, wasRestored, Instant.EPOCH);
  }

  /**
   * Creates the command that records evidence for ambiguous jobs.
   *
   * @param kind {@link #RESOLVE} or {@link #RECONCILE}
   */
  static CommandSpec resolve(
      String kind, WorkFilter filter, Evidence<?> evidence, @Nullable EncodedResult result) {
    Optional<String> rejection = evidence.rejectionCode();
    Decision withoutEffect = rejection.isPresent() ? Decision.FAILED : Decision.NOT_APPLIED;
    Decision decision = evidence.isApplied() ? Decision.APPLIED : withoutEffect;
    return new CommandSpec(
        kind, decision, filter, rejection.orElse(kind), result, true, Instant.EPOCH);
  }

  /** Returns the identity under which this command is stored. */
  Command toCommand(StoreIdentity store, AuditInfo audit) {
    String resultHex = result == null ? "none" : HexFormat.of().formatHex(result.bytes());
    String arguments =
        decision + " " + wasRestored + " " + startTime + " " + code + " " + resultHex;
    return new Command(store, kind, audit, arguments);
  }

  /** Adds the parameters of {@link WorkUpdateSql} to the bind values. */
  Binds bind(Binds binds) {
    return binds
        .set(WorkUpdateSql.DECISION, toText(decision))
        .set(WorkUpdateSql.RESULT_ARRAY, new byte[][] {result == null ? null : result.bytes()})
        .set(WorkUpdateSql.CODE, code)
        .set(WorkUpdateSql.TIMEOUT_SECONDS, 0.0)
        .set(WorkUpdateSql.RESTORED, wasRestored)
        .set(WorkUpdateSql.START_TIME, startTime.toString());
  }

  /**
   * Returns the set of jobs to search by default. A filter by ID, key or state can narrow the
   * search.
   */
  Candidates candidates() {
    return switch (decision) {
      case CANCELED, RESCHEDULED -> Candidates.UNFINISHED;
      case RETRIED -> Candidates.NOT_SUCCEEDED;
      case RELEASED -> Candidates.OLD_EPOCH;
      case APPLIED, NOT_APPLIED, FAILED, ACCEPTED -> Candidates.SUSPENDED;
    };
  }

  /**
   * Whether the job stays in its state. For example, canceling a running job only records a
   * cancellation request.
   */
  boolean keepsStateOf(LockedWork work) {
    return work.isLeased()
        || (decision == Decision.CANCELED && work.awaitsOutcome())
        || (decision == Decision.RELEASED && !work.awaitsRelease());
  }

  /** Returns why the command cannot change a job, or null if it can. */
  @Nullable Problem refusal(LockedWork work, OptionalLong revision, boolean isScopeDisabled) {
    boolean isRetry = decision == Decision.RETRIED;
    if (work.is(WorkState.SUCCEEDED) || (work.isFailedOrCanceled() && !isRetry)) {
      return Problem.WORK_TERMINAL;
    } else if (revision.isPresent() && revision.getAsLong() != work.view().revision()) {
      return Problem.REVISION_CONFLICT;
    } else if (isScopeDisabled && (isRetry || decision == Decision.RELEASED)) {
      return Problem.SCOPE_DISABLED;
    }
    return switch (decision) {
      case CANCELED -> null;
      case RETRIED -> isRequested(work) ? retryRefusal(work) : Problem.NOT_REQUESTED;
      case RESCHEDULED -> rescheduleRefusal(work);
      case RELEASED ->
          work.awaitsRelease() || work.hasOldEpoch() ? null : Problem.TRANSITION_REJECTED;
      case APPLIED, NOT_APPLIED, FAILED, ACCEPTED -> resolveRefusal(work);
    };
  }

  /**
   * Whether the filter is specific enough to retry or reschedule this job. A job that is canceled,
   * is rejected or has a future start time was stopped or delayed on purpose. Such a job qualifies
   * only if the filter explicitly asks for it, for example by ID.
   */
  private boolean isRequested(LockedWork work) {
    if (filter.namesJobs()) {
      return true;
    } else if (work.is(WorkState.CANCELED)) {
      return filter.state().isPresent();
    } else if (work.view().rejected()) {
      return filter.code().isPresent();
    }
    return !work.isScheduled()
        || filter.includesScheduled()
        || filter.status().orElse(null) == WorkStatus.SCHEDULED;
  }

  private static @Nullable Problem retryRefusal(LockedWork work) {
    Problem timeRefusal = work.refusalToStartAt(work.retryTime());
    if (work.isLeased()) {
      return Problem.TRANSITION_REJECTED;
    } else if (work.hasAppliedOutcome()) {
      return Problem.EFFECT_CONFIRMED;
    } else if (work.awaitsOutcome()) {
      return Problem.OUTCOME_PENDING;
    } else if (timeRefusal != null) {
      return timeRefusal;
    } else if (work.is(WorkState.SUSPENDED) && work.view().cancelRequestedAt().isPresent()) {
      return Problem.CANCELLATION_REQUESTED;
    }
    boolean isSafeToRepeat =
        (work.is(ProviderSafety.IDEMPOTENT) || work.is(ProviderSafety.PROVIDER_KEYED))
            && work.view().suspendReason().orElse(null) != SuspendReason.MANUAL_RESOLUTION;
    return work.view().ambiguous() && !isSafeToRepeat ? Problem.EVIDENCE_REQUIRED : null;
  }

  private @Nullable Problem rescheduleRefusal(LockedWork work) {
    if (!work.is(WorkState.READY)) {
      return Problem.TRANSITION_REJECTED;
    }
    return isRequested(work) ? work.refusalToStartAt(startTime) : Problem.NOT_REQUESTED;
  }

  private @Nullable Problem resolveRefusal(LockedWork work) {
    boolean isManual = work.is(ProviderSafety.MANUAL_RESOLUTION);
    if (work.isLeased()) {
      return Problem.TRANSITION_REJECTED;
    } else if (!work.view().ambiguous()) {
      return work.is(WorkState.SUSPENDED) ? Problem.NOT_AMBIGUOUS : Problem.TRANSITION_REJECTED;
    } else if (isManual && kind.equals(RECONCILE)) {
      return Problem.EVIDENCE_REQUIRED;
    }
    String format = work.view().resultFormat();
    boolean needsResult =
        isManual && decision == Decision.APPLIED && !format.equals(PayloadCodecs.NONE);
    boolean isResultValid = result == null ? !needsResult : result.isCompatible(format);
    return isResultValid ? null : Problem.RESULT_INVALID;
  }
}
