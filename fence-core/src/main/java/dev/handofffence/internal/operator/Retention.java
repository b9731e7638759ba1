package dev.handofffence.internal.operator;

import static dev.handofffence.internal.operator.RetentionSql.IDENTITIES;
import static dev.handofffence.internal.operator.RetentionSql.WORK;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.RetentionPosition;
import dev.handofffence.store.RetentionResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Looks through finished Work, and then through what is left of it, in short transactions. */
public final class Retention {

  private static final int BATCH_ROWS = 1_000;

  private final DataSource retention;

  /** Opens nothing. */
  public Retention(DataSource retention) {
    this.retention = retention;
  }

  /** Runs until {@code maxRows} rows were looked at, or to the end. */
  public RetentionResult run(RetentionPolicy policy, RetentionPosition from, int maxRows) {
    return AutocommitConnection.with(
        retention, "Retention", connection -> new Pass(connection, policy).run(from, maxRows));
  }

  /** One pass, and what its transactions have done together. */
  private static final class Pass {

    private final Connection connection;
    private final RetentionPolicy policy;
    private long examined;
    private long works;
    private long identities;
    private long commands;

    Pass(Connection connection, RetentionPolicy policy) {
      this.connection = connection;
      this.policy = policy;
    }

    RetentionResult run(RetentionPosition from, int maxRows) throws SQLException {
      long workers = from.equals(RetentionPosition.START) ? removeWorkers() : 0;
      RetentionPosition at = from;
      while (at != null && examined < maxRows) {
        int rows = (int) Math.min(BATCH_ROWS, maxRows - examined);
        at = at.inIdentities() ? removeIdentities(at, rows) : removeWork(at, rows);
      }
      return new RetentionResult(
          examined, works, identities, commands, workers, Optional.ofNullable(at));
    }

    private int removeWorkers() throws SQLException {
      return ask(RetentionSql.REMOVE_WORKERS, binds(policy.work(), BATCH_ROWS))
          .get(RetentionSql.REMOVED_WORKERS);
    }

    private RetentionPosition removeWork(RetentionPosition at, int rows) throws SQLException {
      String[] states =
          policy.states().stream()
              .map(state -> state.name().toLowerCase(Locale.ROOT))
              .toArray(String[]::new);
      Row batch =
          ask(RetentionSql.REMOVE_WORK, binds(policy.work(), at, rows).set("states", states));
      examined += batch.get(WORK.EXAMINED);
      works += batch.get(WORK.REMOVED);
      RetentionPosition next = next(at, batch.get(WORK.SCOPE), batch.get(WORK.LAST_WORK));
      return next == null
          ? new RetentionPosition(true, Long.MIN_VALUE, CommandPreambleSql.NO_WORK)
          : next;
    }

    private @Nullable RetentionPosition removeIdentities(RetentionPosition at, int rows)
        throws SQLException {
      Row batch = ask(RetentionSql.REMOVE_IDENTITIES_OF_WORK, binds(policy.keys(), at, rows));
      examined += batch.get(IDENTITIES.EXAMINED);
      identities += batch.get(IDENTITIES.REMOVED);
      commands += batch.get(IDENTITIES.REMOVED_COMMANDS);
      return next(at, batch.get(IDENTITIES.SCOPE), batch.get(IDENTITIES.LAST_WORK));
    }

    /**
     * Returns where to go on; null behind the last scope.
     *
     * @param scope the one that was looked at; null when there was none
     * @param last null when it is finished
     */
    private static @Nullable RetentionPosition next(
        RetentionPosition at, @Nullable Long scope, @Nullable UUID last) {
      if (scope != null && last != null) {
        return new RetentionPosition(at.inIdentities(), scope, last);
      }
      return scope == null || scope == Long.MAX_VALUE
          ? null
          : new RetentionPosition(at.inIdentities(), scope + 1, CommandPreambleSql.NO_WORK);
    }

    private Row ask(Script script, Binds binds) throws SQLException {
      return new RoundTrip().add(script, binds).send(connection, null).get(0).get(0);
    }

    private static Binds binds(Duration keep, RetentionPosition at, int rows) {
      return binds(keep, rows).set("from_scope", at.scopeKey()).set("after_work", at.workId());
    }

    private static Binds binds(Duration keep, int rows) {
      return new Binds().set("keep_seconds", keep.toSeconds()).set("max_rows", rows);
    }
  }
}
