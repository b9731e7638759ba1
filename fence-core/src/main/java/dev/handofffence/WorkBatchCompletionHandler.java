package dev.handofffence;

import java.util.List;
import org.jooq.DSLContext;

/**
 * A completion callback that handles several finished jobs in one call and one transaction, which
 * costs the database less than a {@link WorkCompletionHandler}. Pass it to {@link
 * WorkDefinition#onCompletionBatch}. A contract has one kind of callback or the other. Both get the
 * same jobs, and the writes for each job commit exactly once (protocol section 4).
 *
 * <p>A call gets the jobs of one scope whose callback is waiting, up to 64. The worker does not
 * wait for a batch to fill. Calls run concurrently, so lock rows in a consistent order.
 *
 * <p>If a call with several jobs fails or waits 100 ms for a lock, it is rolled back, and each half
 * of its jobs gets a new call. If such a call exceeds the worker's {@code stallThreshold} setting,
 * each job gets a call of its own. <b>A job can therefore be passed again because another one
 * failed.</b> Only the failure of a call with one job is recorded. That job is then retried alone,
 * as described for {@link WorkCompletionHandler}.
 *
 * <p>In Spring, an {@code afterCommit} hook that throws also skips the remaining hooks of the
 * call's other jobs.
 *
 * <pre>{@code
 * public void onCompletionBatch(DSLContext tx, List<Work<Charge, String>> jobs) {
 *   for (Work<Charge, String> job : jobs) {
 *     tx.fetchSingle(
 *         "UPDATE orders SET payment = ? WHERE id = ? RETURNING id", job.effect().name(), job.key());
 *   }
 * }
 * }</pre>
 *
 * @param <P> the payload type
 * @param <R> the result type
 */
@FunctionalInterface
public interface WorkBatchCompletionHandler<P, R> {

  /**
   * Handles finished jobs. A job is passed again in the cases that {@link
   * WorkCompletionHandler#onCompletion} lists.
   *
   * @param tx the transaction to write in; do not commit or roll it back. On another thread, or
   *     after this method has returned, its statements throw {@link Problem#TRANSACTION_REQUIRED}.
   * @param jobs an unmodifiable list of 1 to 64 different jobs of one scope, in no particular order
   * @throws Exception if the callback fails; its writes for all jobs are rolled back
   */
  void onCompletionBatch(DSLContext tx, List<Work<P, R>> jobs) throws Exception;
}
