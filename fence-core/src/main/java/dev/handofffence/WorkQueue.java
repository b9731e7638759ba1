package dev.handofffence;

import dev.handofffence.internal.queue.QueueBuilder;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.jooq.Configuration;

/**
 * Accepts Work, finds it and cancels it. Thread-safe; starts no thread and holds no connection.
 *
 * <p>Each method does what it says or throws a {@link FenceException}.
 */
public interface WorkQueue {

  /**
   * Returns the queue of the store in this database.
   *
   * @throws FenceException DUR103 when it cannot be reached, DUR400 when it has no schema
   */
  static WorkQueue of(DataSource database) {
    return builder(database).build();
  }

  static Builder builder(DataSource database) {
    return new QueueBuilder(database);
  }

  /** Returns this queue in a transaction of yours: what it accepts or cancels commits with it. */
  WorkQueue in(Configuration transaction);

  /** Returns this queue in a transaction of yours, on plain JDBC. */
  WorkQueue in(Connection transaction);

  /**
   * Returns this queue for one tenant: keys are unique within it, and it can be disabled alone.
   * Without it the scope is {@code default}.
   *
   * @param scope 1 to 200 characters of {@code A-Z a-z 0-9 . _ : -}
   */
  WorkQueue scope(String scope);

  /**
   * Accepts Work in the transaction of {@link #in}, or in the one that the framework has open on
   * this thread.
   *
   * @throws FenceException DUR101 where there is no transaction, DUR102 when the key was used for
   *     something else, DUR107 when the scope is disabled; the transaction stays usable
   */
  EnqueueResult enqueue(WorkRequest<?, ?> request);

  /**
   * Accepts all of them or none, in the same way.
   *
   * @param requests up to 1,000
   */
  List<EnqueueResult> enqueueAll(List<? extends WorkRequest<?, ?>> requests);

  /**
   * Accepts Work that belongs to no change of the application, in a transaction of its own.
   *
   * @throws FenceException DUR101 inside a transaction: its rollback would leave the Work behind
   */
  EnqueueResult enqueueAndCommit(WorkRequest<?, ?> request);

  /** Accepts all of them or none, in the same way. */
  List<EnqueueResult> enqueueAllAndCommit(List<? extends WorkRequest<?, ?>> requests);

  /**
   * Finds a Work by its key, in the transaction if there is one.
   *
   * @return empty when there is none, it belongs to another contract, or its payload was removed
   * @throws FenceException DUR109 when this version of the contract cannot read it
   */
  <P, R> Optional<Work<P, R>> find(WorkContract<P, R> contract, String key);

  /**
   * Cancels a Work, in the transaction if there is one. If its effect may have begun, its provider
   * safety decides how it ends.
   *
   * @return the Work after the cancellation, as {@link #find}
   */
  <P, R> Optional<Work<P, R>> cancel(WorkContract<P, R> contract, String key);

  /** Collects the settings of a queue. Not thread-safe. */
  interface Builder {

    /** Sets how handoffs and notices begin transactions; on the data source by default. */
    Builder transactions(TransactionRunner transactions);

    /**
     * Sets {@code lock_timeout} for each transaction that {@link Handoff#thenSend} begins (protocol
     * section 6). The default is the session's value, or 10 s if that is 0. If it expires, nothing
     * is sent and the retry policy applies. Does not affect {@link HandoffFence#execute}.
     *
     * @param timeout 1 ms to 1 day, and below the handoff statement timeout (30 s unless set);
     *     otherwise {@link #build} throws DUR100
     */
    Builder handoffLockTimeout(Duration timeout);

    /**
     * Sets {@code statement_timeout} for each transaction that {@link Handoff#thenSend} begins
     * (protocol section 6). The default is the session's value, or 30 s if that is 0. If it
     * expires, nothing is sent and the retry policy applies. Does not affect {@link
     * HandoffFence#execute}.
     *
     * @param timeout 1 ms to 1 day; otherwise {@link #build} throws DUR100
     */
    Builder handoffStatementTimeout(Duration timeout);

    /**
     * Sets {@code idle_in_transaction_session_timeout} for each transaction that {@link
     * Handoff#thenSend} begins (protocol section 6). The default is the session's value, or 60 s if
     * that is 0. If it expires, nothing is sent and the retry policy applies. Does not affect
     * {@link HandoffFence#execute}.
     *
     * @param timeout 1 ms to 1 day; otherwise {@link #build} throws DUR100
     */
    Builder handoffIdleTimeout(Duration timeout);

    /** Pins the store; by default the one of the database. */
    Builder storeId(UUID storeId);

    /** Pins the epoch; by default the one that is active now. */
    Builder epoch(UUID epoch);

    /**
     * Adds another way to the same database that transactions of the application take, such as a
     * pooler.
     */
    Builder allowEndpoint(String jdbcUrl);

    /** Adds a listener for metrics, traces or tests. */
    Builder listener(WorkListener listener);

    WorkQueue build();
  }
}
