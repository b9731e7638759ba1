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
      CREATE TABLE public.clock AS SELECT interval '0' AS ahead, interval '0' AS set_back;
      CREATE FUNCTION public.clock_ahead() RETURNS interval LANGUAGE plpgsql STABLE SECURITY DEFINER
          AS 'BEGIN RETURN (SELECT ahead FROM public.clock); END';
      """;

  /**
   * Moves a server's start back with the clock, but never ahead. A standby then counts as having
   * run since the test began, and not as a backup that was restored long after its last heartbeat.
   */
  private static final String SET_START_BACK =
      """
      CREATE FUNCTION public.real_start_time() RETURNS timestamptz LANGUAGE internal STABLE AS 'pg_postmaster_start_time';
      CREATE FUNCTION public.start_time() RETURNS timestamptz LANGUAGE plpgsql STABLE SECURITY DEFINER
          AS 'BEGIN RETURN public.real_start_time() + (SELECT set_back FROM public.clock); END';
      CREATE OR REPLACE FUNCTION pg_catalog.pg_postmaster_start_time() RETURNS timestamptz LANGUAGE sql STABLE
          AS 'SELECT public.start_time()';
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
          + REPLACE.formatted("now", "STABLE")
          + SET_START_BACK;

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
    execute(
        "UPDATE public.clock SET ahead = '%1$s', set_back = least(set_back, '%1$s')"
            .formatted(ahead));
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
