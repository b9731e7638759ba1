package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.lifecycle.Instants.latest;
import static dev.handofffence.internal.lifecycle.Instants.reaches;

import dev.handofffence.Effect;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkStatus;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Decides whether a command may change a job (protocol section 7). A pure function. */
public final class Preconditions {
  private final Job job;
  private final JobRow row;
  private final Ledger ledger;
  private final WorkFilter filter;

  private Preconditions(Job job, WorkFilter filter) {
    this.job = job;
    this.row = job.row;
    this.ledger = job.ledger();
    this.filter = filter;
  }

  /**
   * Returns why a command cannot change a job, or null if it can.
   *
   * @param filter how the caller selected the job, and which options it chose
   * @param revision the revision that the job must have, if any
   */
  public static @Nullable Problem refusal(
      Job job, Cause command, WorkFilter filter, OptionalLong revision) {
    return new Preconditions(job, filter).refusal(command, revision);
  }

  private @Nullable Problem refusal(Cause command, OptionalLong revision) {
    if (job.isFinished() && !appliesWhenFinished(command)) {
      return Problem.WORK_TERMINAL;
    } else if (revision.isPresent() && revision.getAsLong() != job.revision()) {
      return Problem.REVISION_CONFLICT;
    } else if (command instanceof Cause.Resolved resolved) {
      return resolveRefusal(resolved.fact());
    } else if (command instanceof Cause.Reschedule reschedule) {
      return rescheduleRefusal(reschedule.startTime());
    } else if (command instanceof Cause.Cancel) {
      return null;
    } else if (job.context.isScopeDisabled()) {
      return Problem.SCOPE_DISABLED;
    } else if (command instanceof Cause.Retry) {
      return retryRefusal();
    }
    boolean awaitsRelease = job.hasOldEpoch() || row.reason == SuspendReason.CONTRACT_UNAVAILABLE;
    return awaitsRelease ? null : Problem.TRANSITION_REJECTED;
  }

  private boolean appliesWhenFinished(Cause command) {
    if (command instanceof Cause.Resolved resolved) {
      return resolved.fact().source() == Fact.Source.OPERATOR && ledger.effect() == Effect.UNKNOWN;
    } else if (command instanceof Cause.Cancel) {
      return !isCanceled();
    }
    return command instanceof Cause.Retry && !row.is(WorkState.SUCCEEDED);
  }

  private @Nullable Problem retryRefusal() {
    if (row.is(WorkState.LEASED)) {
      return Problem.TRANSITION_REJECTED;
    } else if (ledger.hasSuccess()) {
      return Problem.EFFECT_CONFIRMED;
    } else if (!job.isFinished() && ledger.openOperation().isPresent()) {
      return Problem.OUTCOME_PENDING;
    } else if (isCanceled() && !filter.includesCanceled()) {
      return job.isFinished() ? Problem.NOT_REQUESTED : Problem.CANCELLATION_REQUESTED;
    } else if ((row.rejected && !filter.includesRejected()) || isScheduledButNotRequested()) {
      return Problem.NOT_REQUESTED;
    }
    Problem tooLate = refusalToStartAt(isReady() ? job.now() : latest(job.now(), row.notBefore));
    // A finished job is reopened in any case. If it may not send, it then waits for evidence.
    if (tooLate == Problem.DEADLINE_PASSED || job.isFinished()) {
      return tooLate == Problem.DEADLINE_PASSED ? tooLate : null;
    }
    boolean isManual = ledger.effect() == Effect.UNKNOWN && ledger.needsOperator() && !isReady();
    return isManual ? Problem.EVIDENCE_REQUIRED : tooLate;
  }

  private @Nullable Problem rescheduleRefusal(Instant startTime) {
    if (!isReady()) {
      return Problem.TRANSITION_REJECTED;
    }
    return isScheduledButNotRequested()
        ? Problem.NOT_REQUESTED
        : refusalToStartAt(latest(job.now(), startTime));
  }

  private @Nullable Problem resolveRefusal(Fact evidence) {
    boolean hasOpenOperation = ledger.openOperation().isPresent();
    if (row.is(WorkState.LEASED)) {
      return Problem.TRANSITION_REJECTED;
    } else if (ledger.effect() != Effect.UNKNOWN) {
      return row.is(WorkState.SUSPENDED) ? Problem.NOT_AMBIGUOUS : Problem.TRANSITION_REJECTED;
    } else if (evidence.source() == Fact.Source.RECONCILER && ledger.needsOperator()) {
      return Problem.EVIDENCE_REQUIRED;
    } else if (hasOpenOperation && (evidence.is(Fact.Kind.ABSENT) || !filter.namesJobs())) {
      return Problem.OUTCOME_PENDING;
    } else if (ledger.isDisputed() && !filter.namesJobs()) {
      return Problem.EFFECT_CONFIRMED;
    }
    boolean needsResult =
        evidence.is(Fact.Kind.APPLIED)
            && ledger.present().safety() == ProviderSafety.MANUAL_RESOLUTION
            && !job.policy().resultFormat().equals(PayloadCodecs.NONE);
    return needsResult && evidence.result() == null ? Problem.RESULT_INVALID : null;
  }

  private @Nullable Problem refusalToStartAt(Instant start) {
    Instant sendUntil = ledger.sendUntil(job.policy().timeout());
    if (reaches(start, row.deadline)) {
      return Problem.DEADLINE_PASSED;
    } else if (sendUntil.equals(Instant.MIN)) {
      return Problem.EVIDENCE_REQUIRED;
    }
    return reaches(start, sendUntil) ? Problem.IDEMPOTENCY_WINDOW_PASSED : null;
  }

  private boolean isCanceled() {
    return row.cancelRequestedAt != null || row.is(WorkState.CANCELED);
  }

  private boolean isReady() {
    return row.is(WorkState.READY) && !job.hasOldEpoch();
  }

  /** Whether the job was delayed on purpose, and the filter does not ask for such jobs. */
  private boolean isScheduledButNotRequested() {
    return isReady()
        && row.notBefore != null
        && row.notBefore.isAfter(job.now())
        && !filter.namesJobs()
        && !filter.includesScheduled()
        && filter.status().orElse(null) != WorkStatus.SCHEDULED;
  }
}
