package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import java.util.Map;
import java.util.OptionalLong;
import javax.sql.DataSource;

/** Records reconciler results as commands, using the runtime role. Thread-safe. */
public final class ReconciliationWriter {

  private static final String ACTOR = "reconciler";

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
            CommandKind.RECONCILE,
            evidence.isApplied(),
            KnownResult.of(evidence, contract.resultCodec()));
    return new CommandBatch(
            store,
            spec,
            audit,
            work.scope(),
            Map.of(work.workId(), OptionalLong.of(work.revision())))
        .execute(runtime);
  }
}
