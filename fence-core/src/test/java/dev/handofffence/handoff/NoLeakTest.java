package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.FenceException;
import dev.handofffence.HandoffCleanupException;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffViolationException;
import dev.handofffence.Problem;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.RunningJob;
import dev.handofffence.fixture.RunningJob.Row;
import dev.handofffence.testing.CapturedLog;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.concurrent.CancellationException;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The fence's messages contain no IDs, scope names, connection details, SQL or PostgreSQL error
 * text. The server's exception remains available as the cause.
 */
class NoLeakTest extends HandoffFixture {

  /** The ways in which a fence call can fail, each with the expected exception type. */
  enum Scenario {
    LOCK_QUERY_TIMES_OUT(DataAccessException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.caller.execute("SET lock_timeout = '5ms'");
        try (CompetingTransaction competitor = CompetingTransaction.open(test.database)) {
          competitor.hold(test.work, EnumSet.allOf(Row.class));
          test.callFenceExpectingNoCallback();
        }
      }
    },
    GRANT_IS_MISSING(DataAccessException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.database.execute("REVOKE SELECT ON durable.permit FROM " + DurableDatabase.RUNTIME);
        try {
          test.callFenceExpectingNoCallback();
        } finally {
          test.database.execute("GRANT SELECT ON durable.permit TO " + DurableDatabase.RUNTIME);
        }
      }
    },
    BACKEND_IS_KILLED(HandoffCleanupException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.callFence((tx, token) -> test.kill(test.caller.backend()));
      }
    },
    ISOLATION_IS_WRONG(FenceException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.caller.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
        test.callFenceExpectingNoCallback();
      }
    },
    ENDPOINT_IS_WRONG(FenceException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        try (DurableDatabase other = DurableDatabase.fresh();
            CallerSession session = CallerSession.open(other)) {
          test.work.handOff(session.connection(), (tx, token) -> true, CancellationToken.none());
        }
      }
    },
    ERROR_IS_SWALLOWED(HandoffViolationException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.callFence((tx, token) -> catchThrowable(() -> execute(tx, "SELECT 1/0")) != null);
      }
    },
    SCOPE_IS_CHANGED(HandoffViolationException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.callFence((tx, token) -> execute(tx, "SET durable.scopes = '{7}'"));
      }
    },
    TRANSACTION_IS_ENDED(HandoffCleanupException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.callFence((tx, token) -> execute(tx, "COMMIT"));
      }
    },
    SAVEPOINT_IS_GONE(HandoffCleanupException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.callFence((tx, token) -> execute(tx, "RELEASE SAVEPOINT durable_op"));
      }
    },
    CLEANUP_AFTER_EXCEPTION_FAILS(IOException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        test.callFence((tx, token) -> {
          execute(tx, "COMMIT");
          throw new IOException("thrown by the callback");
        });
      }
    },
    TOKEN_IS_CANCELED(CancellationException.class) {
      @Override
      void call(NoLeakTest test) throws Exception {
        CancellationSource source = new CancellationSource();
        test.callFence(
            (tx, token) -> {
              source.cancel();
              return execute(tx, "SELECT 1/0");
            },
            source.token());
      }
    };

    private final Class<? extends Exception> type;

    Scenario(Class<? extends Exception> type) {
      this.type = type;
    }

    abstract void call(NoLeakTest test) throws Exception;
  }

  @ParameterizedTest
  @EnumSource
  void message_isAFixedText(Scenario scenario) {
    Throwable thrown = catchThrowable(() -> scenario.call(this));

    assertThat(thrown).isInstanceOf(scenario.type);
    assertNothingLeaks(thrown.toString());
    for (Throwable suppressed : thrown.getSuppressed()) {
      if (!(suppressed instanceof SQLException)) {
        assertNothingLeaks(suppressed.toString());
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void problem_isAFixedText(Problem problem) {
    assertNothingLeaks(new FenceException(problem).toString());
    assertNothingLeaks(problem.message() + problem.cause() + problem.fix() + problem.docs());
  }

  @Test
  void logLine_isAFixedText() throws Exception {
    work = RunningJob.create(database, RunningJob.queue(database).build());
    try (CapturedLog log = CapturedLog.start()) {
      // The fence logs a warning when one transaction contains more than 30 handoffs.
      for (int call = 0; call < 31; call++) {
        prepare(work.fence());
      }
      assertThat(log.text()).contains("More than 30 handoffs");
      assertNothingLeaks(log.text());
    }
  }

  private boolean prepare(HandoffFence fence) {
    return fence
        .execute(caller.connection(), (tx, token) -> true, CancellationToken.none())
        .isSuccess();
  }

  private void assertNothingLeaks(String message) {
    assertThat(message)
        .doesNotContain(
            work.scopeId(),
            work.workId().toString(),
            work.read(Row.PERMIT, "lease_owner"),
            database.epoch().toString(),
            database.storeId().toString(),
            database.name(),
            database.jdbcUrl(),
            "localhost",
            "db.example.org",
            DurableDatabase.RUNTIME,
            DurableDatabase.PASSWORD,
            "secret")
        .doesNotContainPattern("SELECT |UPDATE |SAVEPOINT|durable\\.(work|dispatch|permit|store)")
        .doesNotContainPattern("ERROR:|FATAL:|permission denied|division by zero|canceling");
  }

  private boolean kill(int backend) {
    return database.queryValue("SELECT pg_terminate_backend(" + backend + ", 300000)").equals("t");
  }

  private static boolean execute(Connection transaction, String sql) throws SQLException {
    try (var statement = transaction.createStatement()) {
      statement.execute(sql);
      return true;
    }
  }
}
