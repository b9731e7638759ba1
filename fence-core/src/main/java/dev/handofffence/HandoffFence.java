package dev.handofffence;

import java.sql.Connection;
import org.jooq.Configuration;

/**
 * Decides, in a transaction that you manage, whether an attempt may still cause its effect. The
 * fence checks that the attempt still owns the job and may send, that the scope is not disabled,
 * and that the epoch is still active. It then runs your authorization callback while still holding
 * the locks that it acquired for these checks.
 *
 * <p>Prefer {@link WorkDefinition#in}, which runs this fence in your transaction and handles its
 * result. If you call {@code execute} yourself, roll back unless the handoff is prepared, check the
 * token before the commit and before the send, and never report an exception from the provider as
 * an exit without effect. The library does not see a provider call that you make in this way, so it
 * neither interrupts it nor calls {@link WorkListener#onHandoff}. A complete example is in
 * docs/guides/handoff.md.
 *
 * <p><b>Transactions.</b> A prepared handoff is provisional until you commit. Call the provider
 * only after {@link #requireCommitted} returns. The fence never begins, commits, rolls back or
 * closes your transaction. The fence's locks are held until the transaction completes. Call the
 * fence before acquiring application locks.
 *
 * <p><b>Durability.</b> When it prepares a handoff, the fence inserts a handoff record into the
 * store and raises {@code synchronous_commit} to at least {@code on} until your transaction ends.
 * Do not lower this setting, because the record must survive a database crash. If an attempt loses
 * its lease and has no handoff record, the library assumes that nothing was sent and retries the
 * job.
 *
 * <p><b>Timeouts.</b> The fence does not change your timeouts. It logs one warning per {@link
 * WorkQueue} if {@code lock_timeout}, {@code statement_timeout} or {@code
 * idle_in_transaction_session_timeout} is 0, because a stalled process could then block its job
 * indefinitely.
 *
 * <p><b>jOOQ.</b> Your {@link org.jooq.ExecuteListener}s and SQL logging see each of the fence's
 * round trips as one query. Listeners cannot rewrite or block these queries. Runtime exceptions
 * thrown by listeners are logged and ignored. Other jOOQ settings apply only to the callback.
 *
 * <p><b>Cost.</b> Each call of {@code execute} uses two round trips and two savepoints.
 * PostgreSQL's subtransaction cache overflows after about 30 calls in one transaction, and the
 * fence logs a warning about it.
 *
 * <p><b>Driver.</b> The fence requires pgjdbc in query mode {@code extended} or {@code
 * extendedForPrepared}. {@code autosave=always} is refused.
 *
 * <p><b>Cancellation.</b> Canceling the token passed to {@code execute} also cancels any statement
 * that the callback is running. If {@code execute} has not returned five seconds later, its
 * connection is aborted.
 *
 * <p><b>Threads.</b> A fence is valid only while its {@link WorkExecutor#execute} invocation is
 * running. It works on that thread and in the tasks of {@link WorkContext#carryTo}, and refuses
 * with {@link Problem#NO_LIVE_INVOCATION} elsewhere. Calls must not overlap.
 *
 * @see "protocol sections 6 and 8"
 */
public interface HandoffFence {

  /**
   * Runs the callback under the fence in a jOOQ transaction.
   *
   * @param <X> the checked exception that the callback may throw
   * @param transaction an open READ COMMITTED transaction with autocommit disabled
   * @param authorizeAndRecordHandoff called at most once, with the same transaction and token; must
   *     return true only after checking authorization and making any writes of your own that belong
   *     to the handoff, such as a change of an order's status
   * @param cancellation a token that aborts lock waits and running statements
   * @return a success with the callback's decision, or a failure that names the first check that
   *     failed (protocol section 6)
   * @throws X if the callback fails; the fence rolls back the callback's writes and rethrows the
   *     exception unchanged
   * @throws IllegalStateException if another call on this fence is in progress
   * @throws FenceException {@link Problem#TRANSACTION_REQUIRED} if the transaction is not an open,
   *     writable READ COMMITTED transaction, or {@link Problem#STORE_MISMATCH} if its JDBC URL
   *     matches neither the queue's data source nor an endpoint added with {@link
   *     WorkQueue.Builder#allowEndpoint}. Also {@link Problem#SCHEMA_MISSING}, {@link
   *     Problem#SCHEMA_TOO_OLD}, {@link Problem#SCHEMA_TOO_NEW} or {@link
   *     Problem#SCHEMA_INCONSISTENT} if the schema is unusable, {@link Problem#STORE_MISMATCH} if
   *     the store is another one, or {@link Problem#EPOCH_MISMATCH} if the epoch has changed. The
   *     transaction is left unchanged.
   * @throws java.util.concurrent.CancellationException if the token is canceled before the fence
   *     has finished its checks
   * @throws HandoffViolationException if the callback swallowed an SQL error, or if it changed the
   *     database role, the access mode or a {@code durable.*} setting; its writes are rolled back
   * @throws HandoffCleanupException if the transaction state is unknown; roll back and close the
   *     connection
   * @throws org.jooq.exception.DataAccessException if one of the fence's statements fails; the
   *     transaction remains usable if PostgreSQL allows it
   */
  <X extends Exception> OperationResult<HandoffResult> execute(
      Configuration transaction,
      HandoffCallback<X> authorizeAndRecordHandoff,
      CancellationToken cancellation)
      throws X;

  /**
   * Runs the callback under the fence in a JDBC transaction.
   *
   * @param <X> the checked exception that the callback may throw
   * @param transaction an open READ COMMITTED transaction with autocommit disabled
   * @param authorizeAndRecordHandoff called at most once, with the same transaction and token; must
   *     return true only after checking authorization and making any writes of your own that belong
   *     to the handoff, such as a change of an order's status
   * @param cancellation a token that aborts lock waits and running statements
   * @return a success with the callback's decision, or a failure that names the first check that
   *     failed (protocol section 6)
   * @throws X if the callback fails; the fence rolls back the callback's writes and rethrows the
   *     exception unchanged
   * @throws IllegalStateException if another call on this fence is in progress
   * @throws FenceException {@link Problem#TRANSACTION_REQUIRED} if the transaction is not an open,
   *     writable READ COMMITTED transaction, or {@link Problem#STORE_MISMATCH} if its JDBC URL
   *     matches neither the queue's data source nor an endpoint added with {@link
   *     WorkQueue.Builder#allowEndpoint}. Also {@link Problem#SCHEMA_MISSING}, {@link
   *     Problem#SCHEMA_TOO_OLD}, {@link Problem#SCHEMA_TOO_NEW} or {@link
   *     Problem#SCHEMA_INCONSISTENT} if the schema is unusable, {@link Problem#STORE_MISMATCH} if
   *     the store is another one, or {@link Problem#EPOCH_MISMATCH} if the epoch has changed. The
   *     transaction is left unchanged.
   * @throws java.util.concurrent.CancellationException if the token is canceled before the fence
   *     has finished its checks
   * @throws HandoffViolationException if the callback swallowed an SQL error, or if it changed the
   *     database role, the access mode or a {@code durable.*} setting; its writes are rolled back
   * @throws HandoffCleanupException if the transaction state is unknown; roll back and close the
   *     connection
   * @throws org.jooq.exception.DataAccessException if one of the fence's statements fails; the
   *     transaction remains usable if PostgreSQL allows it
   */
  <X extends Exception> OperationResult<HandoffResult> execute(
      Connection transaction,
      ConnectionHandoffCallback<X> authorizeAndRecordHandoff,
      CancellationToken cancellation)
      throws X;

  /**
   * Verifies that the handoff transaction committed. Call this after you have committed the
   * transaction and released its connection, but before you call the provider. A successful {@code
   * commit()} is not sufficient: it can return normally even though PostgreSQL rolled back after a
   * swallowed SQL error.
   *
   * @param handoff the prepared handoff returned by {@code execute}
   * @throws HandoffNotCommittedException if the commit cannot be confirmed; do not call the
   *     provider
   * @throws java.util.concurrent.CancellationException if the attempt was canceled or has timed
   *     out, or if its lease or the {@linkplain WorkContract#sendTimeLimit() time limit} has
   *     expired by the local clock. If the send has been delayed since the handoff, this method
   *     repeats the fence's checks, as {@link SendCheck#verify} does, and also throws it if they
   *     fail; do not call the provider
   * @throws FenceException {@link Problem#STORE_UNAVAILABLE} if the store or its synchronous
   *     standby is unavailable, {@link Problem#STORE_MISMATCH} if the database is a different store
   *     or a standby, or {@link Problem#EPOCH_MISMATCH} if the epoch has changed
   */
  void requireCommitted(HandoffResult handoff);
}
