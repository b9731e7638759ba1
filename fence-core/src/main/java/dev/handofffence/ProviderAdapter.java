package dev.handofffence;

import java.util.Optional;

/**
 * The part of a {@link WorkDefinition} that is specific to a provider: the call, the meaning of its
 * responses and the reconciler. The modules {@code fence-stripe} and {@code fence-mail} supply
 * adapters. Implementations must be thread-safe.
 *
 * @param <P> the payload type
 * @param <R> the result type
 */
@FunctionalInterface
public interface ProviderAdapter<P, R> {

  /**
   * Runs one attempt. Build the request first, so that a failure to build it is not ambiguous. Then
   * add exception mappings to the handoff and run it. A mapping must return an ambiguous exit for
   * an exception that wraps a timeout, unless the adapter knows that the request was not sent.
   *
   * @param work the job and its attempt context
   * @param handoff has not run yet; it already has the application's authorization and mappings
   * @return the exit from {@link Handoff#thenSend} or {@link Handoff#thenSubmit}
   * @throws Exception as for {@link WorkExecutor#execute}
   */
  WorkExit<R> execute(WorkContext<P, R> work, Handoff<Void, R> handoff) throws Exception;

  /**
   * Returns the account that the jobs of a scope use, as described for {@link
   * WorkExecutor#account}. Default: none.
   *
   * @param scope the scope of the job
   * @return the account's ID
   */
  default Optional<String> account(String scope) {
    return Optional.empty();
  }

  /** {@return the reconciler for this adapter's calls} Default: none. */
  default Optional<WorkReconciler<P, R>> reconciler() {
    return Optional.empty();
  }

  /**
   * Checks the contract of the definition that this adapter is added to. Default: no check.
   *
   * @param contract the definition's contract
   * @return the adapter to use: this one, or a copy that knows the contract
   * @throws FenceException DUR100 if the contract declares something that the provider does not do
   */
  default ProviderAdapter<P, R> forContract(WorkContract<P, R> contract) {
    return this;
  }
}
