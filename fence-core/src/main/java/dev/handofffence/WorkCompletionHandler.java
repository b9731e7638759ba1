package dev.handofffence;

import org.jooq.DSLContext;

/**
 * Tells the application that a Work has ended: by a worker, a deadline, a cancellation or a person.
 *
 * <p>The transaction that ends the Work leaves a notice. A worker calls this method in one
 * transaction with the removal of the notice, so what is written on {@code tx} happens exactly
 * once. Accept the next Work here to build a chain.
 *
 * @param <P> type of the payload
 * @param <R> type of the result
 */
public interface WorkCompletionHandler<P, R> {

  /**
   * Writes what follows from the end. Work that a person lets run again after a failure ends once
   * more, and is told once more.
   *
   * @throws Exception anything; the transaction is rolled back and tried again later
   */
  void onCompletion(DSLContext tx, Work<P, R> work) throws Exception;
}
