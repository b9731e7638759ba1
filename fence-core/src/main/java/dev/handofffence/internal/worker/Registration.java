package dev.handofffence.internal.worker;

import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkReconciler;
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
  @SuppressWarnings("unchecked")
  static <P, R> Registration<P, R> of(WorkExecutor<P, R> executor) {
    return new Registration<>(
        executor.contract(),
        executor,
        executor instanceof WorkReconciler<?, ?> ? (WorkReconciler<P, R>) executor : null,
        executor instanceof WorkCompletionHandler<?, ?>
            ? (WorkCompletionHandler<P, R>) executor
            : null);
  }
}
