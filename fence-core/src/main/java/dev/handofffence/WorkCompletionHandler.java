package dev.handofffence;

import org.jooq.DSLContext;

/**
 * A callback for jobs that have succeeded, failed or been canceled. Pass it to {@link
 * WorkDefinition#onCompletion}. Once a worker with the callback has started, every job of the
 * contract gets its callback, wherever and whenever it was enqueued.
 *
 * <p>The transaction that finishes a job also stores a completion event. In a second transaction, a
 * worker runs the callback and deletes the event, so the callback's writes commit exactly once. To
 * chain jobs, enqueue the next job in the callback's transaction. If the job's scope has been
 * disabled, that enqueue fails. So if you disable scopes, catch {@link Problem#SCOPE_DISABLED}
 * around that enqueue, so that your other writes still commit.
 *
 * <p>Each call has a transaction of its own. While callbacks are slow, a background worker claims
 * jobs more slowly. For more throughput, use a {@link WorkBatchCompletionHandler} instead.
 *
 * <p>Callbacks of different jobs run concurrently and in any order, even if the jobs have the same
 * ordering key. A callback fails if it throws, leaves its transaction aborted or runs longer than
 * the worker's {@code stallThreshold} setting (60 seconds by default). It is then retried until it
 * succeeds, with a delay that doubles from 1 second to 15 minutes.
 *
 * <pre>{@code
 * public void onCompletion(DSLContext tx, Work<Charge, String> job) {
 *   tx.fetchSingle(
 *       "UPDATE orders SET payment = ? WHERE id = ? RETURNING id", job.effect().name(), job.key());
 * }
 * }</pre>
 *
 * <p>Throw if the row is missing, as {@code fetchSingle} does, so that no outcome goes unrecorded.
 * A callback can run again until its job is purged, and would keep failing if its row were gone.
 * Until then, mark such a row as deleted instead of deleting it.
 *
 * @param <P> the payload type
 * @param <R> the result type
 */
@FunctionalInterface
public interface WorkCompletionHandler<P, R> {

  /**
   * Handles a finished job. It is called again if later evidence changes the job's {@linkplain
   * Work#effect effect}, and if an operator retries the job and it finishes again. A call with the
   * effect {@link Effect#YES} commits at most once per job. If a success is disputed after that
   * call, and an operator then confirms it, there is no further call, so the operator must also
   * correct your tables.
   *
   * @param tx the transaction to write in; do not commit or roll it back. On another thread, or
   *     after this method has returned, its statements throw {@link Problem#TRANSACTION_REQUIRED}.
   * @param job the finished job
   * @throws Exception if the callback fails; its writes are rolled back and it is retried later
   */
  void onCompletion(DSLContext tx, Work<P, R> job) throws Exception;
}
