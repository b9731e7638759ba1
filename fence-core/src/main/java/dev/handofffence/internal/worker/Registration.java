package dev.handofffence.internal.worker;

import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkReconciler;
import org.jspecify.annotations.Nullable;

/** A contract with the executor that is registered for it, and what else that executor does. */
record Registration<P, R>(
    WorkContract<P, R> definition,
    WorkExecutor<P, R> executor,
    @Nullable WorkReconciler<P, R> reconciler,
    @Nullable WorkCompletionHandler<P, R> listener) {

  /**
   * The interfaces that an executor implements are of its own types: the compiler has seen to it.
   */
  @SuppressWarnings("unchecked")
  static <P, R> Registration<P, R> of(WorkExecutor<P, R> executor) {
    return new Registration<>(
        executor.contract(),
        executor,
        executor instanceof WorkReconciler<?, ?> reconciler
            ? (WorkReconciler<P, R>) reconciler
            : null,
        executor instanceof WorkCompletionHandler<?, ?> listener
            ? (WorkCompletionHandler<P, R>) listener
            : null);
  }
}
