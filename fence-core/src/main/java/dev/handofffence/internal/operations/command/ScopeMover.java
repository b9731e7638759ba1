package dev.handofffence.internal.operations.command;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.command.Command;
import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.LockTimeouts;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.reconcile.SendersSql;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jooq.exception.DataAccessException;

/**
 * Marks a scope as moved, or removes the mark, in one transaction (protocol section 4).
 *
 * @param moved whether the scope is to have the mark afterward
 */
public record ScopeMover(OperatorContext context, boolean moved) {

  private static final String DEADLOCK = "40P01";
  private static final String OPERATION = "Moving a scope";

  /** Runs the command, and returns the number of unfinished jobs that it stops or continues. */
  public long run(String scope, AuditInfo audit, Duration lockTimeout) {
    Identifiers.check("scope", scope);
    Command command = context.command(moved ? "mark_moved" : "unmark_moved", audit);
    Binds binds = SettingCommand.bind(command, scope);
    binds.set(StoreSql.LOCK_TIMEOUT, TimeUnit.MICROSECONDS.convert(lockTimeout));
    if (context.dryRun()) {
      RoundTrip read =
          new RoundTrip().add(Script.of(ScopedSql.USE_SCOPE).then(CommandSql.READ), binds);
      return AutocommitConnection.with(
          context.dataSource(),
          OPERATION,
          c -> run(c, command, command.readEvenIfMoved(c, read), binds));
    }
    long deadline = System.nanoTime() + lockTimeout.toNanos();
    while (true) {
      try {
        return LockTimeouts.inTransaction(
            context.dataSource(),
            OPERATION,
            tx -> run(tx, command, ScopeDisabler.lock(tx, command, binds), binds));
      } catch (DataAccessException e) {
        // A completion callback that enqueues a job locks its event before the scope.
        if (!DEADLOCK.equals(e.sqlState()) || System.nanoTime() - deadline > 0) {
          throw e;
        }
      }
    }
  }

  private long run(Connection connection, Command command, Results scope, Binds binds)
      throws SQLException {
    CommandSql.requireScope(scope);
    Optional<Long> previous = command.previousResult(scope);
    boolean changes = CommandSql.isScopeMoved(scope) != moved;
    if (previous.isPresent()) {
      if (changes) {
        // Reporting the earlier result would leave the scope with no owner, or with two.
        throw new FenceException(
            Problem.IDEMPOTENCY_CONFLICT, "a later command has undone this one");
      }
      return previous.get();
    } else if (!moved && !changes) {
      throw Arguments.invalid(
          "the scope is not marked as moved. Unless you have already removed its mark, this database"
              + " was copied before the mark and can repeat effects: discard it, and copy again");
    } else if (!moved && CommandSql.isMovedScopeErased(scope)) {
      throw Arguments.invalid("the scope was erased after it had moved, so it must keep its mark");
    }
    Script change = moved ? ScopeAdminSql.MARK_MOVED : ScopeAdminSql.UNMARK_MOVED;
    Script first = context.dryRun() ? Script.of(ScopedSql.USE_SCOPE) : change;
    long jobs = changes ? countJobs(connection, first, binds) : 0;
    if (!context.dryRun()) {
      RoundTrip.execute(connection, CommandSql.RECORD, binds.set(CommandSql.AFFECTED, jobs));
    }
    return jobs;
  }

  /**
   * Runs a script and then counts, so that the count includes a claim that the script waited for.
   */
  private long countJobs(Connection connection, Script first, Binds binds) throws SQLException {
    Row counts =
        RoundTrip.execute(connection, first.then(Script.of(ScopeAdminSql.COUNT)), binds)
            .of(ScopeAdminSql.COUNT)
            .single();
    if (moved) {
      requireNoSender(connection, counts.get(ScopeAdminSql.RUNNING_COUNT), binds);
    }
    return counts.get(ScopedSql.ROW_COUNT);
  }

  /** A copy of the database would never hear from a worker that may still send. */
  private static void requireNoSender(Connection connection, long running, Binds binds)
      throws SQLException {
    if (running > 0) {
      throw new FenceException(Problem.SCOPE_RUNNING, "running jobs: " + running);
    }
    List<String> workers =
        RoundTrip.execute(connection, Script.of(ScopedSql.USE_SCOPE, SendersSql.OF_SCOPE), binds)
            .of(SendersSql.OF_SCOPE)
            .stream()
            .filter(row -> SendersSql.sender(row).mayStillSend(row.get(SendersSql.LEASE_END)))
            .map(row -> row.get(SendersSql.NAME))
            .sorted()
            .toList();
    if (!workers.isEmpty()) {
      throw new FenceException(
          Problem.SCOPE_RUNNING, "workers that may still send: " + String.join(", ", workers));
    }
  }
}
