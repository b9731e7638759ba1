package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import java.util.Collections;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import javax.sql.DataSource;

/** Records reconciler results as commands, using the runtime role. Thread-safe. */
public final class ReconciliationWriter {

  private static final String ACTOR = "reconciler";

  /**
   * The refusals that a concurrent change to the job causes. They do not invalidate evidence of an
   * effect.
   */
  private static final Set<Problem> STALE =
      Set.of(Problem.WORK_TERMINAL, Problem.REVISION_CONFLICT, Problem.IDEMPOTENCY_CONFLICT);

  private final StoreIdentity store;
  private final DataSource runtime;

  public ReconciliationWriter(StoreIdentity store, DataSource runtime) {
    this.store = store;
    this.runtime = runtime;
  }

  /**
   * Applies conclusive evidence if the job is unchanged since it was claimed. The command ID is
   * derived from the revision, so concurrent reconcilers apply at most one result.
   */
  public <R> CommandResult record(
      AmbiguousWork work, WorkContract<?, R> contract, Evidence<R> evidence) {
    AuditInfo audit =
        AuditInfo.reason(
                "The reconciler confirmed that the effect "
                    + (evidence.isApplied() ? "happened" : "did not happen"))
            .actor(ACTOR)
            .commandId(ACTOR + ":" + work.revision());
    CommandSpec spec =
        CommandSpec.resolve(
            CommandKind.RECONCILE, evidence, KnownResult.of(evidence, contract.resultCodec()));
    CommandResult result =
        new CommandBatch(
                store,
                spec,
                audit,
                work.scope(),
                Map.of(work.workId(), OptionalLong.of(work.revision())))
            .execute(runtime);
    if (evidence.isApplied() && !Collections.disjoint(result.refused().keySet(), STALE)) {
      Outcome outcome = Outcome.of(ACTOR, work.reference().orElse(null), evidence, spec.result());
      if (new OutcomeRecorder(store, work.scope(), outcome).record(runtime, work.workId())
          == OutcomeStatus.COMPLETED) {
        return CommandResult.of(1, Map.of());
      }
    }
    return result;
  }
}
