package dev.handofffence.internal.operations;

import dev.handofffence.Effect;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.NextStep;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides the {@link NextStep} of a job. */
final class NextSteps {

  private NextSteps() {}

  /**
   * Returns the next step, or null if there is none to suggest. If an unfinished job needs
   * attention but its status is not {@code NEEDS_DECISION}, the workers are still trying it without
   * making progress, so the advice is to fix the cause or cancel the job.
   */
  static @Nullable NextStep of(WorkOperator operator, WorkView work) {
    if (work.state().isTerminal()) {
      return whenFinished(operator, work);
    } else if (!work.needsAttention()) {
      if (work.effect() != Effect.UNKNOWN) {
        return null;
      }
      // After a failover, a job that needs an operator stays ready until a worker reviews it.
      return work.state() == WorkState.READY && isReleasable(operator, work)
          ? NextStep.RELEASE
          : NextStep.WAIT;
    } else if (work.status() != DisplayStatus.NEEDS_DECISION) {
      return NextStep.FIX_OR_CANCEL;
    } else if (work.effect() == Effect.NO) {
      return refusalsOfRetry(operator, work).isEmpty() ? NextStep.RETRY_OR_CANCEL : NextStep.CANCEL;
    }
    if (isReleasable(operator, work)) {
      return NextStep.RELEASE;
    }
    return switch (work.suspendReason().orElseThrow()) {
      case NOT_FOUND -> NextStep.ASK_PROVIDER;
      case AWAITING_SENDER -> NextStep.AWAIT_SENDER;
      default -> NextStep.RESOLVE;
    };
  }

  private static @Nullable NextStep whenFinished(WorkOperator operator, WorkView work) {
    if (work.effect() == Effect.UNKNOWN) {
      // A finished job needs attention unless its only doubt is a failover.
      return work.needsAttention() || work.isPurged() ? NextStep.RESOLVE : NextStep.RELEASE;
    } else if (work.hasFailingCall()) {
      return NextStep.FIX_CALLBACK;
    } else if (work.isPurged()
        || work.state() == WorkState.SUCCEEDED
        || work.effect() == Effect.YES) {
      return operator.conflicts(work).isEmpty() ? null : NextStep.REVIEW_CONFLICT;
    } else if (work.state() == WorkState.CANCELED || work.cancelRequestedAt().isPresent()) {
      return null;
    }
    Set<Problem> refusals = refusalsOfRetry(operator, work);
    if (refusals.isEmpty()) {
      return NextStep.FIX_AND_RETRY;
    }
    // The previewed retry does not include rejected or canceled jobs, and refuses them as
    // NOT_REQUESTED. Canceled jobs were handled above, so here that refusal means that the provider
    // has rejected the job.
    return refusals.contains(Problem.NOT_REQUESTED) || refusals.contains(Problem.DEADLINE_PASSED)
        ? NextStep.REPLACE
        : null;
  }

  private static boolean isReleasable(WorkOperator operator, WorkView work) {
    WorkFilter job = WorkFilter.byId(work.workId()).scope(work.scope());
    return !operator.failovers().list().isEmpty()
        && operator.dryRun().failovers().release(job, AuditInfo.reason("preview")).changed() > 0;
  }

  private static Set<Problem> refusalsOfRetry(WorkOperator operator, WorkView work) {
    WorkFilter job = WorkFilter.byId(work.workId()).scope(work.scope());
    return operator.dryRun().retry(job, AuditInfo.reason("preview")).refused().keySet();
  }
}
