package dev.handofffence.internal.worker;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkReconciler;
import dev.handofffence.internal.validation.Arguments;
import org.jspecify.annotations.Nullable;

/** A contract with its executor, optional reconciler and optional completion handler. */
record Registration<P, R>(
    WorkContract<P, R> contract,
    WorkExecutor<P, R> executor,
    @Nullable WorkReconciler<P, R> reconciler,
    @Nullable WorkCompletionHandler<P, R> completionHandler) {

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
    return new Registration<>(
        contract, executor, reconciler, WorkCompletionHandler.of(executor).orElse(null));
  }
}
