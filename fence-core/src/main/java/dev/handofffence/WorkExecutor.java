package dev.handofffence;

/**
 * Runs the attempts of one contract. One object serves all attempts, from many threads.
 *
 * <p>It may also implement {@link WorkReconciler} and {@link WorkCompletionHandler}.
 *
 * @param <P> type of the payload
 * @param <R> type of the result
 */
public interface WorkExecutor<P, R> {

  WorkContract<P, R> contract();

  /**
   * Runs one attempt, without a transaction and without a connection.
   *
   * @return usually that of {@link Handoff#thenSend}
   * @throws Exception any exception means that the outcome is unknown; {@link ProviderSafety}
   *     decides what follows
   */
  WorkExit<R> execute(WorkContext<P, R> work) throws Exception;
}
