package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import java.util.Collections;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Stores the evidence that a reconciler has returned. The evidence is processed and audited like an
 * operator command, but with the runtime role. Thread-safe.
 */
public record ReconciliationWriter(StoreIdentity store, DataSource runtime) {

  private static final String ACTOR = "reconciler";

  /**
   * The diagnostic codes with which a command is refused if the job changed while its reconciler
   * was running.
   */
  private static final Set<Problem> JOB_CHANGED =
      Set.of(Problem.WORK_TERMINAL, Problem.REVISION_CONFLICT, Problem.IDEMPOTENCY_CONFLICT);

  /**
   * Resolves a job with a reconciler's evidence, if the job is unchanged since the worker claimed
   * it for reconciliation. The command ID is derived from the revision, so concurrent reconcilers
   * apply at most one result.
   *
   * <p>As an exception, evidence of an applied effect is kept even if the job has changed, because
   * such evidence stays true. It is then recorded in the same way as the outcome from a webhook.
   *
   * <p>If the reconciler was given a reference, a rejection is also recorded like that of a
   * webhook. The reconciler may have looked up only that operation, so the rejection proves nothing
   * about the job's other attempts.
   */
  public <R> CommandResult record(
      AmbiguousWork work, WorkContract<?, R> contract, Evidence<R> evidence) {
    EncodedResult encoded = EncodedResult.of(evidence, contract.resultCodec());
    if (evidence.rejectionCode().isPresent() && work.reference().isPresent()) {
      return CommandResult.of(finishesAsOutcome(work, evidence, encoded) ? 1 : 0, Map.of());
    }
    String finding = evidence.isApplied() ? "happened" : "did not happen";
    AuditInfo audit =
        AuditInfo.reason("The reconciler confirmed that the effect " + finding)
            .actor(ACTOR)
            .commandId(ACTOR + ":" + work.revision());
    CommandSpec spec =
        CommandSpec.resolve(
            CommandSpec.RECONCILE, WorkFilter.byId(work.workId()), evidence, encoded);
    Map<UUID, OptionalLong> job = Map.of(work.workId(), OptionalLong.of(work.revision()));
    CommandResult result =
        new CommandBatch(spec, spec.toCommand(store, audit), work.scope(), job).execute(runtime);
    boolean hasChanged = !Collections.disjoint(result.refused().keySet(), JOB_CHANGED);
    if (evidence.isApplied() && hasChanged && finishesAsOutcome(work, evidence, encoded)) {
      return CommandResult.of(1, Map.of());
    }
    return result;
  }

  /** Records the evidence as an outcome, and returns whether that finished the job. */
  private boolean finishesAsOutcome(
      AmbiguousWork work, Evidence<?> evidence, @Nullable EncodedResult result) {
    Outcome outcome = Outcome.of(ACTOR, work.reference().orElse(null), evidence, result);
    return new OutcomeRecorder(store, work.scope(), outcome).record(runtime, work.workId())
        == OutcomeStatus.COMPLETED;
  }
}
