package dev.handofffence;

import java.sql.Connection;

/**
 * The application's part of a handoff, using plain JDBC. It checks that the provider call is
 * authorized. If the application keeps a table of its provider calls (a <em>call log</em>), the
 * callback also writes to it.
 *
 * <p>The callback must access the database only through the given transaction. It must not call the
 * provider, commit, roll back or open another connection (protocol section 8).
 *
 * @param <X> the checked exception that the callback may throw
 */
@FunctionalInterface
public interface ConnectionHandoffCallback<X extends Exception> {

  /**
   * Checks that the effect is still authorized and writes to the application's call log, if any.
   *
   * @param transaction the transaction passed to the fence
   * @param cancellation the token passed to the fence
   * @return true to authorize the handoff; false to deny it and roll back the callback's writes
   * @throws X if the callback fails; the fence rolls back the callback's writes and rethrows the
   *     exception unchanged
   */
  boolean authorizeAndRecord(Connection transaction, CancellationToken cancellation) throws X;
}
