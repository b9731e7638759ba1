package dev.handofffence.internal.loop;

import dev.handofffence.DefinitionParts;
import dev.handofffence.WorkBatchCompletionHandler;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkReconciler;
import dev.handofffence.internal.store.Identifiers;
import org.jspecify.annotations.Nullable;

/**
 * A definition with its executor, optional reconciler and optional completion handler.
 *
 * @param completionHandler either kind of callback; see {@code acceptsBatches}
 * @param acceptsBatches whether the completion handler may be given more than one job
 */
public record Registration<P, R>(
    WorkDefinition<P, R> definition,
    WorkExecutor<P, R> executor,
    @Nullable WorkReconciler<P, R> reconciler,
    @Nullable WorkBatchCompletionHandler<P, R> completionHandler,
    boolean acceptsBatches) {

  public static <P, R> Registration<P, R> of(WorkDefinition<P, R> definition) {
    DefinitionParts<P, R> parts = DefinitionParts.of(definition);
    WorkCompletionHandler<P, R> single = parts.completionHandler().orElse(null);
    WorkBatchCompletionHandler<P, R> batch = parts.batchCompletionHandler().orElse(null);
    return new Registration<>(
        definition,
        parts.executor(),
        parts.reconciler().orElse(null),
        single == null ? batch : (tx, jobs) -> single.onCompletion(tx, jobs.get(0)),
        batch != null);
  }

  public WorkContract<P, R> contract() {
    return definition.contract();
  }

  public DefinitionParts<P, R> parts() {
    return DefinitionParts.of(definition);
  }

  /**
   * Returns where the jobs of a scope send their requests. Propagates an exception from the
   * definition's function that names the account.
   */
  public String destination(String scope) {
    return parts()
        .accountOf(scope)
        .map(account -> contract().destination() + "/" + Identifiers.check("account", account))
        .orElseGet(contract()::destination);
  }
}
