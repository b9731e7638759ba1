package dev.handofffence.testing;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import javax.sql.DataSource;

/**
 * A clock that the database and the providers share. It runs like a real one, and can jump ahead.
 * It works by replacing the functions through which PostgreSQL tells the time.
 */
public final class SimulatedClock {

  private static final String INSTALL =
      """
      CREATE TABLE public.clock AS SELECT interval '0' AS ahead;
      CREATE FUNCTION public.clock_ahead() RETURNS interval LANGUAGE plpgsql STABLE SECURITY DEFINER
          AS 'BEGIN RETURN (SELECT ahead FROM public.clock); END';
      """;

  /** Adds the jumps to a built-in function, whose original remains available in {@code public}. */
  private static final String REPLACE =
      """
      CREATE FUNCTION public.real_%1$s() RETURNS timestamptz LANGUAGE internal %2$s AS '%1$s';
      CREATE OR REPLACE FUNCTION pg_catalog.%1$s() RETURNS timestamptz LANGUAGE sql %2$s
          AS 'SELECT public.real_%1$s() + public.clock_ahead()';
      """;

  /** The script that installs the clock. Its jumps are the column {@code public.clock.ahead}. */
  public static final String SETUP =
      INSTALL
          + REPLACE.formatted("clock_timestamp", "VOLATILE")
          + REPLACE.formatted("statement_timestamp", "STABLE")
          + REPLACE.formatted("now", "STABLE");

  private final DataSource superuser;
  private volatile Duration ahead = Duration.ZERO;

  /** Installs the clock. Sessions that are already open may keep the real time. */
  public SimulatedClock(DataSource superuser) {
    this.superuser = superuser;
    execute(SETUP);
  }

  public Instant now() {
    return Instant.now().plus(ahead);
  }

  /** Jumps ahead. After a failover, a jump of zero lets the new primary catch up. */
  public void advance(Duration time) {
    ahead = ahead.plus(time);
    execute("UPDATE public.clock SET ahead = '" + ahead + "'");
  }

  private void execute(String sql) {
    try (Connection connection = superuser.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException("Failed to set the simulated clock", e);
    }
  }
}
