package dev.handofffence;

import java.util.Optional;

/**
 * Executes the jobs of one contract. Most job types need only a {@link WorkDefinition}; implement
 * this interface for full control of an attempt. A worker calls the same instance concurrently, so
 * implementations must be thread-safe. An executor may also implement {@link WorkReconciler} and
 * either {@link WorkCompletionHandler} or {@link WorkBatchCompletionHandler}.
 *
 * <pre>{@code
 * public WorkExit<String> execute(WorkContext<Charge, String> work) {
 *   return work.handOff(tx -> orders.markCharging(tx, work.key()))
 *       .thenSend(key -> payments.charge(key, work.payload()));
 * }
 * }</pre>
 *
 * @param <P> the payload type
 * @param <R> the result type
 */
public interface WorkExecutor<P, R> {

  /** {@return the contract that this executor handles} */
  WorkContract<P, R> contract();

  /**
   * Runs one attempt. No transaction or connection is held when this method is called.
   *
   * @param work the job and its attempt context
   * @return the outcome, usually from {@link Handoff#thenSend}
   * @throws Exception if the attempt fails; the outcome is ambiguous and is handled according to
   *     the contract's {@link ProviderSafety}
   */
  WorkExit<R> execute(WorkContext<P, R> work) throws Exception;

  /**
   * Returns the account at the provider that the jobs of a scope use. It is part of each request's
   * {@linkplain WorkContract#destination(String) destination}, so it must change exactly when the
   * provider would no longer know the earlier requests. Never derive it from an API key, which can
   * be rotated. Default: none.
   *
   * <p>The worker calls this method before it claims jobs, so it must not block. If it throws, the
   * scope's jobs do not run, and get the code {@code account_unknown}.
   *
   * @param scope the scope of the job
   * @return the account's ID, 1 to 200 characters from {@code A-Z a-z 0-9 . _ : -}
   */
  default Optional<String> account(String scope) {
    return Optional.empty();
  }
}
