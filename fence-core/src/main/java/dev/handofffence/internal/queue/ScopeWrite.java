package dev.handofffence.internal.queue;

import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** An atomic change that the application makes to one scope (protocol section 3). */
record ScopeWrite<T>(StoreIdentity store, long scopeKey, SqlFunction<T> change) {

  private static final String DEADLOCK = "40P01";

  /** Bounds the wait for a handoff that has no lock timeout. */
  private static final Duration MAX_DEADLOCK_WAIT = Duration.ofMinutes(1);

  T inNewTransaction(Connection connection) throws SQLException {
    return OwnTransaction.run(
        connection,
        transaction -> {
          lockAndVerify(transaction, ScopeWriteSql.BEGIN);
          return change.apply(transaction);
        });
  }

  /**
   * Applies the change in the caller's transaction, which remains usable after a failure.
   *
   * <p>A caller that has locked its own rows first can deadlock with a handoff. Failing would
   * release those rows and let the handoff proceed. Rolling back only the savepoint keeps them
   * locked, so the change is repeated until the handoff fails. One retry is unconditional, because
   * the handoff may just have ended.
   */
  T inSavepoint(Connection transaction) throws SQLException {
    long deadline = System.nanoTime() + MAX_DEADLOCK_WAIT.toNanos();
    int deadlocksWithoutHandoff = 0;
    while (true) {
      try {
        return tryInSavepoint(transaction);
      } catch (SQLException e) {
        if (!DEADLOCK.equals(e.getSQLState()) || System.nanoTime() - deadline > 0) {
          throw e;
        }
        Rows blockedHandoffs = RoundTrip.query(transaction, ScopeWriteSql.BLOCKED_HANDOFFS);
        if (blockedHandoffs.isEmpty() && ++deadlocksWithoutHandoff > 1) {
          throw e;
        }
      }
    }
  }

  private T tryInSavepoint(Connection transaction) throws SQLException {
    try {
      lockAndVerify(transaction, ScopeWriteSql.BEGIN_SAVEPOINT);
      T result = change.apply(transaction);
      RoundTrip.execute(transaction, ScopeWriteSql.END_SAVEPOINT, new Binds());
      return result;
    } catch (SQLException | RuntimeException failure) {
      ScopeWriteSql.SAVEPOINT.undo(transaction, failure);
      throw failure;
    }
  }

  private void lockAndVerify(Connection transaction, Script begin) throws SQLException {
    Binds binds = new Binds().set(ScopeWriteSql.SCOPE_KEY, scopeKey);
    Results results = RoundTrip.execute(transaction, begin, binds);
    StoreCheck.verify(StoreSql.store(results.of(StoreSql.READ)), store);
  }
}
