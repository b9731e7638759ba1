package dev.handofffence.internal.worker;

import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkReconciler;
import org.jspecify.annotations.Nullable;

/** A contract with its executor, optional reconciler and optional completion handler. */
record Registration<P, R>(
    WorkContract<P, R> definition,
    WorkExecutor<P, R> executor,
    @Nullable WorkReconciler<P, R> reconciler,
    @Nullable WorkCompletionHandler<P, R> completionHandler) {

  /** Assumes that the executor's optional interfaces use the type arguments of its contract. */
  @SuppressWarnings("unchecked")
  static <P, R> Registration<P, R> of(WorkExecutor<P, R> executor) {
    return new Registration<>(
        executor.contract(),
        executor,
        executor instanceof WorkReconciler<?, ?> reconciler
            ? (WorkReconciler<P, R>) reconciler
            : null,
        executor instanceof WorkCompletionHandler<?, ?> completionHandler
            ? (WorkCompletionHandler<P, R>) completionHandler
            : null);
  }
}
