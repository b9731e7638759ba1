package dev.handofffence.internal.lifecycle;

import dev.handofffence.Problem;
import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a job was like when its reconciler was called, which limits what the answer can mean
 * (protocol section 7).
 *
 * @param at a database time before the call
 * @param operation the reference that the reconciler was given, if any
 */
public record LookupStart(Instant at, long revision, @Nullable String operation) {

  /** The refusals of a finding that only mean that the job has changed during the call. */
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
   * Whether a success that was refused as a finding still counts, like a webhook. A payment stays
   * paid if the customer has canceled its job during the lookup. The success of the operation that
   * the reconciler was given also counts if the job needs an operator, for example because of
   * another open request.
   */
  public boolean keepsSuccess(Problem refusal) {
    return JOB_CHANGED.contains(refusal)
        || (operation != null && refusal == Problem.EVIDENCE_REQUIRED);
  }
}
