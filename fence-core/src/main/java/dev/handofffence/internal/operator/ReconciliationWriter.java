package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import java.util.Map;
import java.util.OptionalLong;
import javax.sql.DataSource;

/**
 * The answers of reconcilers about Work in doubt: decisions like those of people, with the
 * runtime's login. Thread-safe.
 */
public final class ReconciliationWriter {

  private static final String ACTOR = "reconciler";

  private final StoreIdentity store;
  private final DataSource runtime;

  /** Opens nothing. */
  public ReconciliationWriter(StoreIdentity store, DataSource runtime) {
    this.store = store;
    this.runtime = runtime;
  }

  /**
   * Decides by an answer, if the Work is still as it was when the provider was asked. Two workers
   * that ask at a time make one decision.
   *
   * @param contract of the Work
   * @param answer that says something
   */
  public <R> CommandResult record(
      AmbiguousWork work, WorkContract<?, R> contract, Evidence<R> answer) {
    AuditInfo decision =
        AuditInfo.reason(
                "The registered reconciler says that the effect "
                    + (answer.isApplied() ? "happened" : "did not happen"))
            .actor(ACTOR)
            .commandId(ACTOR + ":" + work.revision());
    Proposal proposal =
        Proposal.prove(
            CommandKind.RECONCILE,
            answer.isApplied(),
            KnownResult.of(answer, contract.resultCodec()));
    return new CommandBatch(
            store,
            proposal,
            decision,
            work.scope(),
            Map.of(work.workId(), OptionalLong.of(work.revision())))
        .carryOut(runtime);
  }
}
