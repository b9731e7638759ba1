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
 * Everything after the callback: the last checks and the end of both savepoints (protocol section
 * 6, numbers 9 and 10).
 *
 * <p>The call is decided when the one round trip for all of it is sent. Invocation and token are
 * checked right before. The server judges lease and deadline afterwards: neither comes back once it
 * has ended, so both held at that moment too. More trips follow only when a check fails, to find
 * out which one.
 */
final class HandoffExit {

  private static final String DIVISION_BY_ZERO = "22012";
  private static final String TRANSACTION_ABORTED = "25P02";
  private static final String NO_SUCH_SAVEPOINT = "3B001";

  private final HandoffContext call;
  private final HandoffSession prior;
  private final Binds binds;

  HandoffExit(HandoffContext call, HandoffSession prior) {
    this.call = call;
    this.prior = prior;
    this.binds = HandoffExitSql.bind(call.invocation().claim(), prior, call.mark());
  }

  /**
   * Decides; whatever it throws, the transaction is restored or {@link HandoffCleanupException}.
   *
   * @param prepared what the callback said
   * @return the late refusal; empty when the decision is the callback's
   */
  Optional<Problem> decide(boolean prepared) {
    requireSameConnection();
    if (!call.invocation().isLive()) {
      call.restoration().run(this::undo);
      return Optional.of(Problem.NO_LIVE_INVOCATION);
    }
    if (call.token().isCancelled()) {
      throw call.restoration().cancelled(null, this::withdraw);
    }
    try {
      if (prepared && call.isWhole()) {
        Uninterrupted.send(this::checkAndCommit);
      } else {
        call.restoration().send(c -> HandoffExitSql.check(c, binds, prepared));
      }
      return Optional.empty();
    } catch (SQLException e) {
      return failed(e);
    } catch (RuntimeException e) {
      throw call.restoration().after(e, this::undo);
    }
  }

  /**
   * Restores after the callback threw.
   *
   * @throws CancellationException when the token is cancelled: it takes the place of what was
   *     thrown
   */
  void restoreAfter(Throwable thrown) {
    if (call.token().isCancelled()) {
      throw call.restoration().cancelled(thrown, this::withdraw);
    }
    call.restoration().after(thrown, this::undo);
  }

  private void undo(SqlSession session) throws SQLException {
    HandoffExitSql.undo(session, binds);
  }

  private void withdraw(SqlSession session) throws SQLException {
    HandoffExitSql.withdraw(session, binds);
  }

  private void requireSameConnection() {
    boolean same;
    try {
      same =
          !call.connection().isClosed()
              && !call.connection().getAutoCommit()
              && call.transaction().isTheOnlyOne();
    } catch (SQLException | RuntimeException e) {
      throw FenceErrors.unknownState("The callback left a connection that cannot be used", e);
    }
    if (!same) {
      throw FenceErrors.unknownState(
          "The callback closed or exchanged the connection, or turned autocommit on", null);
    }
  }

  /**
   * A commit may take long, as when a synchronous standby is away: it is given up when the token
   * fires, and not after a time.
   */
  private boolean checkAndCommit() throws SQLException {
    HandoffExitSql.checkAndCommit(call.transaction().session(), binds, call.guard());
    return true;
  }

  private Optional<Problem> failed(SQLException e) {
    if (call.isWhole() && call.transaction().isIdle()) {
      throw FenceErrors.statementFailed(e); // the commit itself, as by a deferred constraint
    }
    if (call.token().isCancelled()) {
      throw call.restoration().cancelled(e, this::withdraw);
    }
    String state = String.valueOf(e.getSQLState());
    if (state.equals(NO_SUCH_SAVEPOINT)) {
      throw FenceErrors.endedByCallback(e); // the transaction is aborted and stays so
    }
    if (state.equals(TRANSACTION_ABORTED)) {
      throw call.restoration().first(Violations.swallowedError(e), this::undo);
    }
    requireUnchanged(sessionAfter(e));
    if (state.equals(DIVISION_BY_ZERO)) {
      return Optional.of(call.restoration().ask(c -> HandoffExitSql.refuse(c, binds)));
    }
    throw call.restoration().after(FenceErrors.statementFailed(e), this::undo);
  }

  /** Returns the session as the callback left it. */
  private HandoffSession sessionAfter(SQLException failure) {
    try {
      return call.restoration().send(HandoffExitSql::look);
    } catch (SQLException | RuntimeException e) {
      HandoffCleanupException lost = FenceErrors.notRestored(failure);
      lost.addSuppressed(e);
      throw lost;
    }
  }

  private void requireUnchanged(HandoffSession after) {
    if (after.transactionId() != prior.transactionId()) {
      throw call.restoration().after(FenceErrors.endedByCallback(null), this::undo);
    }
    Optional<HandoffViolationException> violation =
        Violations.of(prior, after, HandoffEntrySql.scopes(call.invocation().claim()), call.mark());
    if (violation.isPresent()) {
      throw call.restoration().first(violation.get(), this::undo);
    }
  }
}
