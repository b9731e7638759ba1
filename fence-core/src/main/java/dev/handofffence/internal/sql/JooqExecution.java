package dev.handofffence.internal.sql;

import dev.handofffence.internal.log.Failures;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.jooq.Configuration;
import org.jooq.ExecuteContext;
import org.jooq.ExecuteListener;
import org.jooq.ExecuteListenerProvider;
import org.jooq.Param;
import org.jooq.QueryPart;
import org.jooq.impl.CustomField;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes a {@link RoundTrip} (several SQL statements that are sent together) as one jOOQ query,
 * so that the application's execute listeners and SQL log see it.
 *
 * <p>This class is itself a listener, and is registered twice: before and after the application's
 * listeners. It is therefore the last to change the JDBC statement before execution, and the first
 * to see the results or the failure.
 *
 * <p>Exceptions from the application's listeners are logged and ignored. Otherwise they could
 * prevent the rollback of a denied handoff, or make a successful commit look like a failure.
 */
@SuppressWarnings("serial") // lives for one execution and is never serialized
final class JooqExecution implements ExecuteListener {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.handoff");

  private final PreparedStatement statement;
  private final String sql;
  private final Action beforeExecute;
  private final Action readResults;
  private final Runnable afterExecute;
  private Phase phase = Phase.PREPARING;

  /** The driver's exception, before a listener can translate it; null if there is none. */
  private @Nullable SQLException sqlFailure;

  /** jOOQ's exception for a failed execution, before a listener can replace it; else null. */
  private @Nullable RuntimeException failure;

  @FunctionalInterface
  interface Action {
    void run() throws SQLException;
  }

  private enum Phase {
    PREPARING,
    NOTIFYING,
    EXECUTING,
    FAILED,
    SUCCEEDED
  }

  /**
   * Creates an execution.
   *
   * @param beforeExecute runs immediately before the statement is sent. It binds all parameters
   *     again, because the values that jOOQ has bound are only for the listeners to see.
   * @param afterExecute runs as soon as the statement has succeeded or failed
   * @param readResults runs next if the statement has succeeded
   */
  JooqExecution(
      PreparedStatement statement,
      String sql,
      Action beforeExecute,
      Runnable afterExecute,
      Action readResults) {
    this.statement = statement;
    this.sql = sql;
    this.beforeExecute = beforeExecute;
    this.readResults = readResults;
    this.afterExecute = afterExecute;
  }

  /**
   * Executes the statement.
   *
   * @return false when a listener threw before anything was sent
   * @throws SQLException the driver's exception, even if a listener translated it
   */
  boolean execute(Configuration jooq, String template, List<Param<?>> values) throws SQLException {
    try {
      jooq.derive(surround(jooq.executeListenerProviders()))
          .dsl()
          .execute("{0}", prerendered(template, values));
    } catch (RuntimeException e) {
      if (sqlFailure != null) {
        throw sqlFailure;
      }
      if (phase == Phase.EXECUTING || phase == Phase.FAILED) {
        throw failure == null ? e : failure;
      }
      LOG.warn(
          "Ignored an exception from an ExecuteListener on a fence statement: {}",
          Failures.describe(e));
    }
    return phase == Phase.SUCCEEDED;
  }

  /**
   * Combines a {@link Statement#template} (SQL with parameter markers) and its values into the
   * query that listeners see. If the text were passed as plain SQL, jOOQ would parse it, which
   * takes longer than the round trip itself.
   */
  private static QueryPart prerendered(String template, List<Param<?>> parameters) {
    String[] fragments = template.split(Statement.PARAMETER_MARKER, -1);
    return CustomField.of(
        "script",
        SQLDataType.OTHER,
        context -> {
          context.sql(fragments[0]);
          for (int i = 0; i < parameters.size(); i++) {
            context.visit(parameters.get(i)).sql(fragments[i + 1]);
          }
        });
  }

  private ExecuteListenerProvider[] surround(ExecuteListenerProvider[] callerProviders) {
    ExecuteListenerProvider[] all = new ExecuteListenerProvider[callerProviders.length + 2];
    all[0] = () -> this;
    System.arraycopy(callerProviders, 0, all, 1, callerProviders.length);
    all[all.length - 1] = all[0];
    return all;
  }

  @Override
  public void renderEnd(ExecuteContext context) {
    context.sql(sql);
  }

  @Override
  public void prepareStart(ExecuteContext context) {
    useOwnStatement(context);
  }

  @Override
  public void bindEnd(ExecuteContext context) {
    useOwnStatement(context);
  }

  /**
   * Makes jOOQ execute the statement that {@link RoundTrip} has prepared, even if one of the
   * application's listeners has replaced the statement or its SQL.
   */
  private void useOwnStatement(ExecuteContext context) {
    context.sql(sql);
    context.statement(statement);
  }

  /** Called twice: first before the application's listeners are notified, and again afterward. */
  @Override
  public void executeStart(ExecuteContext context) {
    if (phase == Phase.PREPARING) {
      phase = Phase.NOTIFYING;
    } else {
      phase = Phase.EXECUTING;
      run(beforeExecute);
    }
  }

  @Override
  public void executeEnd(ExecuteContext context) {
    if (phase == Phase.EXECUTING) {
      afterExecute.run();
      run(readResults);
      phase = Phase.SUCCEEDED;
    }
  }

  @Override
  public void exception(ExecuteContext context) {
    if (phase == Phase.EXECUTING) {
      phase = Phase.FAILED;
      afterExecute.run();
      failure = context.exception();
      if (sqlFailure == null) {
        sqlFailure = context.sqlException();
      }
    }
  }

  private void run(Action action) {
    try {
      action.run();
    } catch (SQLException e) {
      sqlFailure = e;
      throw SqlFailure.ofAny("A statement of the handoff fence", e);
    }
  }
}
