package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import dev.handofffence.LookupDelay;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Ledger;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a job was like when its reconciler was called (protocol section 7). The job can change
 * during the call, for example through a webhook or a new attempt, and the answer may then be
 * outdated.
 *
 * @param at a database time before the call. A lookup that began too soon after a request cannot
 *     prove that the request had no effect.
 * @param revision the job's revision before the call, which reveals whether it has changed since
 * @param operation the reference that the reconciler was given, if any
 */
public record LookupStart(Instant at, long revision, @Nullable String operation) {

  /**
   * A reconciler's answer is applied like an operator's command, and can be refused like one. These
   * refusals only mean that the job has changed during the call.
   */
  private static final Set<Problem> JOB_CHANGED =
      Set.of(Problem.WORK_TERMINAL, Problem.REVISION_CONFLICT, Problem.IDEMPOTENCY_CONFLICT);

  /**
   * Returns the operation that a success or a rejection is about. A reconciler that is given the
   * pending payment A, and answers just "rejected", means A.
   */
  public @Nullable String operationOf(@Nullable String reference) {
    return reference == null ? operation : reference;
  }

  /**
   * Leaves out the declines that may be older than an attempt's call. A provider can take a
   * declined operation up again, and a later lookup finds those that are true.
   */
  public List<Fact> withoutOldDeclines(List<Fact> found, Job job, LookupDelay delay) {
    boolean isRunning = job.row.is(WorkState.LEASED);
    return only(
        found,
        each ->
            !(isRunning && each.is(Fact.Status.REJECTED)) && !mayShowEarlierTry(each, job, delay));
  }

  /**
   * Whether a finding may be the decline of an earlier try. If the bank has declined payment A and
   * accepted it again, a lookup can show the old status until the delay has passed. Nobody need
   * have reported that first decline. The delay has not begun while a worker may still send, and an
   * unbounded one never passes.
   */
  boolean mayShowEarlierTry(Fact found, Job job, LookupDelay delay) {
    Ledger ledger = job.ledger();
    Instant answeredAt = job.row.quietSince;
    boolean isTooSoon =
        answeredAt == null
            ? job.row.awaitedWorker != null
            : delay.bound().map(lag -> at.isBefore(answeredAt.plus(lag))).orElse(true);
    return isTooSoon
        && found.is(Fact.Status.REJECTED)
        && any(ledger.operations().open(), each -> each.equals(found.reference()))
        && (ledger.requests().all().size() > 1
            || ledger.requests().mayHaveUnnamedDecline()
            || any(ledger.reports().about(found.reference()), Fact::isRejection));
  }

  /**
   * Whether a success that the reconciler has found must still be recorded, like a webhook, after
   * the command that would resolve the job with it was refused. That is so if the job has merely
   * changed: a payment stays paid even if the customer has canceled its job during the lookup. It
   * is also so if the reconciler was asked about an accepted operation, with or without a name, and
   * the refusal says that the job needs an operator, for example because of another open request.
   */
  public boolean keepsSuccess(Problem refusal, Job job) {
    boolean wasAccepted = operation != null || job.ledger().awaitsOutcome();
    return JOB_CHANGED.contains(refusal) || (wasAccepted && refusal == Problem.EVIDENCE_REQUIRED);
  }
}
