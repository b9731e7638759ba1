package dev.handofffence.operator;

import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.internal.operator.StoreOperator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;

/**
 * Shows Work of all tenants and decides about it: run it now, say what became of its effect, or
 * cancel it.
 *
 * <p>A decision is about one Work or about all that match. It is made in transactions of a few
 * hundred Works each, and repeating it with the same {@link AuditInfo#commandId} continues it. Work
 * that must stay as it is is left alone and counted in {@link CommandResult#refused}.
 *
 * <p>Opens a connection for each transaction. Thread-safe. Every method throws {@link
 * FenceException} DUR103 when the database cannot be reached, and DUR4xx when its schema cannot be
 * used.
 */
public interface WorkOperator {

  /**
   * Returns the operator of the store in a database. Opens nothing.
   *
   * @param login the operator's login, or the only one
   */
  static WorkOperator of(DataSource login) {
    return new StoreOperator(login);
  }

  /** Counts the Work that has not succeeded, by contract, state and code. */
  List<WorkCount> counts();

  /**
   * Lists Work, the last accepted first.
   *
   * <p>Looks at a bounded number of Works, the last accepted ones: 20,000 of a tenant that the
   * filter names, otherwise 2,000 of every hundred tenants. That matters where few of many match. A
   * key, an id or a state such as suspended finds all.
   *
   * @param limit 1 to 1,000
   */
  List<WorkView> list(WorkFilter which, int limit);

  /** Returns what happened to a Work that was listed. */
  WorkDetails details(WorkView work);

  /**
   * Returns the payload, the result and the headers of a Work; empty when there is no such Work any
   * more.
   */
  Optional<WorkContent> content(WorkView work);

  /**
   * Runs Work at once that waits, is suspended, has failed or was cancelled, also when its attempts
   * are used up. The provider key stays the same.
   *
   * <p>Refused are Work that a worker has (DUR116), that succeeded (DUR110), whose deadline has
   * passed (DUR123), whose scope is disabled (DUR107), and Work whose effect is in doubt and must
   * not be repeated (DUR117): resolve it first.
   */
  CommandResult retry(WorkFilter which, AuditInfo decision);

  /**
   * Says what became of effects that are in doubt. Applied ends the Work as succeeded. Not applied
   * runs it again as its contract allows; with {@link
   * dev.handofffence.ProviderSafety#MANUAL_RESOLUTION} it stays suspended, to be run or cancelled
   * by another decision.
   *
   * @param evidence its result is stored as the contract of each Work stores results; where that is
   *     JSON, a text must be JSON
   */
  CommandResult resolve(WorkFilter which, Evidence<?> evidence, AuditInfo decision);

  /**
   * Cancels Work that has not ended. Where an effect may have happened, the request is recorded and
   * the Work ends as soon as that is known.
   */
  CommandResult cancel(WorkFilter which, AuditInfo decision);

  /**
   * Releases Work that was accepted before the last change of the epoch, and waits since then.
   *
   * @param wasRestored whether the database was restored from a backup, or may have lost commits
   *     otherwise. Then effects may have happened that it has forgotten: Work that may be repeated
   *     runs, and all other Work waits for {@link #resolve} or a reconciler
   */
  CommandResult release(WorkFilter which, boolean wasRestored, AuditInfo decision);

  /** Returns an operator that answers decisions about Work the same and changes nothing. */
  WorkOperator dryRun();

  /**
   * Returns an operator that tells how far a decision has come.
   *
   * @param listener is given the sum so far after each transaction
   */
  WorkOperator onProgress(Consumer<CommandResult> listener);

  /** Lists all tenants by name. */
  List<ScopeView> scopes();

  /**
   * Disables a tenant for good: nothing is accepted for it from then on, and its Work is suspended.
   * Waits up to a minute for transactions that use the tenant.
   *
   * @return how many Works were suspended; 0 when the tenant was disabled before
   * @throws FenceException DUR113 when there is no such tenant, DUR118 when transactions are still
   *     in the way
   */
  long disableScope(String tenant, AuditInfo decision);

  /** Lists up to 1,000 workers, the one that reported last first. */
  List<WorkerView> workers();

  /**
   * Asks a worker to take no more Work; it hears that with its next heartbeat.
   *
   * @return whether there is such a worker, which has not stopped
   */
  boolean drain(UUID workerId);

  /**
   * Takes {@link #drain} back.
   *
   * @return whether there is such a worker, which has not stopped
   */
  boolean resume(UUID workerId);
}
