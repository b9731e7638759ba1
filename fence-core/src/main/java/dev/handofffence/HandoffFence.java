package dev.handofffence;

import java.sql.Connection;
import org.jooq.Configuration;

/**
 * Asks the database, right before an effect, whether this invocation may still have it: one
 * decision from the library's authority (live claim, lease, permit, scope, epoch) and the
 * application's own, inside the application's transaction.
 *
 * <p>A prepared handoff is provisional until the caller commits; call the provider only after the
 * commit was proven by {@link #requireCommitted}. The fence never begins, commits, rolls back or
 * closes what it is given. The native locks it takes stay until the caller ends the transaction.
 * Call it before taking application locks.
 *
 * <p>The fence changes none of the caller's timeouts. It logs one warning per queue if {@code
 * lock_timeout}, {@code statement_timeout} or {@code idle_in_transaction_session_timeout} is 0,
 * because a stalled process can then block its job indefinitely.
 *
 * <p>The {@link org.jooq.ExecuteListener}s and SQL logging of the caller's Configuration see each
 * round trip as one query. They cannot rewrite or veto it, and their runtime exceptions are logged
 * and ignored. Other jOOQ settings apply only to the callback.
 *
 * <p>Each call costs two network round trips and two savepoints: about 30 calls in one transaction
 * are the most before PostgreSQL's cache of subtransactions overflows, which is logged. The driver
 * is pgjdbc in query mode extended or extendedForPrepared, 42.7.10 or newer when its autosave is
 * on.
 *
 * <p>The token also ends statements of the callback that are in flight when it is cancelled. A call
 * that has not ended five seconds later, because the server does not answer or the callback goes on
 * without it, loses its connection.
 *
 * <p>The instance belongs to one invocation and works only while that invocation's {@code execute}
 * runs, from any of its threads, one call at a time.
 *
 * @see "protocol sections 6 and 8"
 */
public interface HandoffFence {

  /**
   * Runs the application's authorise-and-record step under the fence.
   *
   * @param <X> checked exception of the callback
   * @param transaction a Configuration whose connection has an open READ COMMITTED transaction,
   *     autocommit off
   * @param authorizeAndRecordHandoff called at most once, with exactly this Configuration and
   *     token; returns true only after it has revalidated authority and made its conditional ledger
   *     write in this transaction
   * @param cancellation the caller's token; cancelling it ends a wait for a lock promptly
   * @return success with {@code handoffPrepared} as the callback returned it, or the first refusal
   *     of protocol section 6
   * @throws X what the callback threw, the same instance, after its writes were rolled back
   * @throws IllegalStateException when another call on this fence has not returned yet
   * @throws dev.handofffence.FenceException DUR101 or DUR115 when the transaction is not usable; it
   *     stays as it was
   * @throws java.util.concurrent.CancellationException when the token was cancelled before the
   *     final decision
   * @throws HandoffViolationException when the callback swallowed an SQL error or changed the
   *     session; its writes were rolled back
   * @throws HandoffCleanupException when the state of the transaction is unknown: roll back and
   *     close
   * @throws org.jooq.exception.DataAccessException a PostgreSQL error of the fence's own
   *     statements, with its SQLSTATE; the transaction is usable where PostgreSQL allows it
   */
  <X extends Exception> OperationResult<HandoffResult> execute(
      Configuration transaction,
      HandoffCallback<X> authorizeAndRecordHandoff,
      CancellationToken cancellation)
      throws X;

  /**
   * Runs the authorise-and-record step on a plain JDBC connection; otherwise as the other overload.
   *
   * @param <X> checked exception of the callback
   * @param transaction an open READ COMMITTED transaction's connection, autocommit off
   * @param authorizeAndRecordHandoff called at most once, with exactly this connection and token
   * @param cancellation the caller's token; cancelling it ends a wait for a lock promptly
   * @return as the other overload
   * @throws X what the callback threw, the same instance
   */
  <X extends Exception> OperationResult<HandoffResult> execute(
      Connection transaction,
      ConnectionHandoffCallback<X> authorizeAndRecordHandoff,
      CancellationToken cancellation)
      throws X;

  /**
   * Returns when the handoff's transaction is proven to have committed. Call it after the commit,
   * when the connection has been returned, and before the provider: {@code commit()} also returns
   * after an SQL error that was swallowed, although PostgreSQL rolled back.
   *
   * @throws HandoffNotCommittedException when it has not committed, or nothing proves that it has:
   *     do not call the provider
   * @throws FenceException DUR103 when the store cannot be reached, DUR115 or DUR108 when it is
   *     another store or epoch, or not the primary
   */
  void requireCommitted(HandoffResult handoff);
}
