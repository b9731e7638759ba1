package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffCleanupException;
import dev.handofffence.HandoffViolationException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.SqlSession;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CancellationException;

/**
 * Runs the final checks and releases both savepoints (protocol section 6, steps 9 and 10).
 *
 * <p>The decision point is the start of this round trip. The invocation and token are checked just
 * before it. The server checks the lease and deadline later, but expiry is irreversible, so both
 * were also valid at the decision point. Further round trips only diagnose a failed check.
 */
final class HandoffExit {

  private static final String DIVISION_BY_ZERO = "22012";
  private static final String TRANSACTION_ABORTED = "25P02";
  private static final String NO_SUCH_SAVEPOINT = "3B001";

  private final HandoffContext context;
  private final HandoffSession prior;
  private final Binds binds;

  HandoffExit(HandoffContext context, HandoffSession prior) {
    this.context = context;
    this.prior = prior;
    this.binds = HandoffExitSql.bind(context.invocation().claim(), prior, context.mark());
  }

  /**
   * Runs the final checks. On failure, restores the transaction or reports a {@link
   * HandoffCleanupException}.
   *
   * @param prepared the callback's return value
   * @return the refusal, or empty if the callback's decision stands
   */
  Optional<Problem> decide(boolean prepared) {
    requireSameConnection();
    if (!context.invocation().isLive()) {
      context.cleanup().run(this::undo);
      return Optional.of(Problem.NO_LIVE_INVOCATION);
    }
    if (context.token().isCancelled()) {
      throw context.cleanup().canceled(null, this::rollbackCall);
    }
    try {
      if (prepared && context.isLibraryManaged()) {
        Uninterrupted.send(this::checkAndCommit);
      } else {
        context.cleanup().send(c -> HandoffExitSql.check(c, binds, context.owner(), prepared));
      }
      return Optional.empty();
    } catch (SQLException e) {
      return handleFailure(e);
    } catch (RuntimeException e) {
      throw context.cleanup().afterFailure(e, this::undo);
    }
  }

  /**
   * Restores the transaction after the callback threw.
   *
   * @throws CancellationException if the token is canceled; the callback's exception is suppressed
   */
  void restoreAfter(Throwable thrown) {
    if (context.token().isCancelled()) {
      throw context.cleanup().canceled(thrown, this::rollbackCall);
    }
    context.cleanup().afterFailure(thrown, this::undo);
  }

  private void undo(SqlSession session) throws SQLException {
    HandoffExitSql.undo(session, binds);
  }

  private void rollbackCall(SqlSession session) throws SQLException {
    HandoffExitSql.rollbackCall(session, binds);
  }

  private void requireSameConnection() {
    boolean same;
    try {
      same =
          !context.connection().isClosed()
              && !context.connection().getAutoCommit()
              && context.transaction().isPinned();
    } catch (SQLException | RuntimeException e) {
      throw FenceErrors.unknownState("The callback left a connection that cannot be used", e);
    }
    if (!same) {
      throw FenceErrors.unknownState(
          "The callback closed or replaced the connection, or turned autocommit on", null);
    }
  }

  /** A commit can block on a synchronous standby, so the token bounds it instead of a timeout. */
  private boolean checkAndCommit() throws SQLException {
    HandoffExitSql.checkAndCommit(context.transaction().session(), binds, context.guard());
    return true;
  }

  private Optional<Problem> handleFailure(SQLException e) {
    if (context.isLibraryManaged() && context.transaction().isIdle()) {
      throw FenceErrors.statementFailed(e); // COMMIT failed, e.g. on a deferred constraint
    }
    if (context.token().isCancelled()) {
      throw context.cleanup().canceled(e, this::rollbackCall);
    }
    String state = String.valueOf(e.getSQLState());
    if (state.equals(NO_SUCH_SAVEPOINT)) {
      throw FenceErrors.endedByCallback(e); // the transaction stays aborted
    }
    if (state.equals(TRANSACTION_ABORTED)) {
      throw context.cleanup().beforeThrowing(Violations.swallowedError(e), this::undo);
    }
    requireUnchanged(sessionAfter(e));
    if (state.equals(DIVISION_BY_ZERO)) {
      return Optional.of(
          context.cleanup().query(c -> HandoffExitSql.refuse(c, binds, context.owner())));
    }
    throw context.cleanup().afterFailure(FenceErrors.statementFailed(e), this::undo);
  }

  /** Returns the session as the callback left it. */
  private HandoffSession sessionAfter(SQLException failure) {
    try {
      return context.cleanup().send(HandoffExitSql::readSession);
    } catch (SQLException | RuntimeException e) {
      HandoffCleanupException cleanupFailure = FenceErrors.notRestored(failure);
      cleanupFailure.addSuppressed(e);
      throw cleanupFailure;
    }
  }

  private void requireUnchanged(HandoffSession after) {
    if (after.transactionId() != prior.transactionId()) {
      throw context.cleanup().afterFailure(FenceErrors.endedByCallback(null), this::undo);
    }
    Optional<HandoffViolationException> violation =
        Violations.of(
            prior, after, HandoffEntrySql.scopes(context.invocation().claim()), context.mark());
    if (violation.isPresent()) {
      throw context.cleanup().beforeThrowing(violation.get(), this::undo);
    }
  }
}
