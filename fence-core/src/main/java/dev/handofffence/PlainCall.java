package dev.handofffence;

import java.util.Optional;
import java.util.function.BiFunction;

/** The adapter of a definition that makes its own provider call. */
record PlainCall<P, R>(BiFunction<WorkContext<P, R>, Handoff<Void, R>, WorkExit<R>> call)
    implements ProviderAdapter<P, R> {

  @Override
  public void checkContract(WorkContract<P, R> contract) {}

  @Override
  public WorkExit<R> execute(
      WorkContract<P, R> contract, WorkContext<P, R> work, Handoff<Void, R> handoff) {
    return call.apply(work, handoff);
  }

  @Override
  public Optional<String> account(String scope) {
    return Optional.empty();
  }

  @Override
  public Optional<WorkReconciler<P, R>> reconciler() {
    return Optional.empty();
  }
}
