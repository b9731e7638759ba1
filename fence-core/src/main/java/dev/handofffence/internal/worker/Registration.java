package dev.handofffence.internal.worker;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkBatchCompletionHandler;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkReconciler;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import org.jspecify.annotations.Nullable;

/**
 * A contract with its executor, optional reconciler and optional completion handler.
 *
 * @param completionHandler either kind of callback; see {@code acceptsBatches}
 * @param acceptsBatches whether the completion handler may be given more than one job
 */
record Registration<P, R>(
    WorkContract<P, R> contract,
    WorkExecutor<P, R> executor,
    @Nullable WorkReconciler<P, R> reconciler,
    @Nullable WorkBatchCompletionHandler<P, R> completionHandler,
    boolean acceptsBatches) {

  /**
   * Creates the registration of an executor. If the executor is also a reconciler or a completion
   * handler, it must use the payload and result types of its contract.
   */
  static <P, R> Registration<P, R> of(WorkExecutor<P, R> executor) {
    WorkContract<P, R> contract = executor.contract();
    WorkReconciler<P, R> reconciler = WorkReconciler.of(executor).orElse(null);
    if (reconciler == null
        && executor instanceof WorkDefinition<P, R>
        && contract.providerSafety() == ProviderSafety.RECONCILE_BEFORE_RETRY) {
      throw Arguments.invalid(
          "contract %s is RECONCILE_BEFORE_RETRY, but its definition has no reconciler; add reconcile(..) or declare MANUAL_RESOLUTION"
              .formatted(contract.name()));
    }
    WorkCompletionHandler<P, R> single = WorkCompletionHandler.of(executor).orElse(null);
    WorkBatchCompletionHandler<P, R> batch = WorkBatchCompletionHandler.of(executor).orElse(null);
    if (single != null && batch != null) {
      throw Arguments.invalid(
          "contract %s has two completion callbacks; implement either WorkCompletionHandler or WorkBatchCompletionHandler"
              .formatted(contract.name()));
    }
    return new Registration<>(
        contract,
        executor,
        reconciler,
        single == null ? batch : (tx, jobs) -> single.onCompletion(tx, jobs.get(0)),
        batch != null);
  }

  /** Returns where the jobs of a scope send their requests. Throws what the executor throws. */
  String destination(String scope) {
    return executor
        .account(scope)
        .map(account -> contract.destination() + "/" + Identifiers.check("account", account))
        .orElseGet(contract::destination);
  }
}
