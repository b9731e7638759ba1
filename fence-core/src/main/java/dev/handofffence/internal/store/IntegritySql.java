package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.INTEGRITY_PROBLEMS;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Checks the integrity of a store. It detects rows that are missing after an incomplete copy of the
 * database, and schema changes that hide jobs from workers.
 */
public final class IntegritySql {
  private static final Statement SAMPLE = query(false);
  private static final Statement FULL_SCAN = query(true);

  /** Disables the role's timeouts, which may be too short for a full scan. */
  private static final Statement NO_TIMEOUT =
      Statement.of(select(SessionSettings.setLocally("statement_timeout", inline("0"))));

  /** PostgreSQL 16 lacks this setting. */
  private static final Statement NO_TRANSACTION_TIMEOUT =
      Statement.of(
          select(SessionSettings.setLocally("transaction_timeout", inline("0")))
              .where(SessionSettings.customSetting("transaction_timeout").ne(inline(""))));

  private IntegritySql() {}

  private static Statement query(boolean fullScan) {
    return Statement.ofRows(
        select(INTEGRITY_PROBLEMS.fields()).from(INTEGRITY_PROBLEMS.call(inline(fullScan))));
  }

  /** Checks the system catalog and a sample of the unfinished jobs. */
  public static List<String> sample(Connection connection) throws SQLException {
    return RoundTrip.query(connection, SAMPLE).map(row -> row.get(INTEGRITY_PROBLEMS.MESSAGE));
  }

  /** Checks the system catalog and all jobs. Returns the rows of {@code integrity_problems}. */
  public static Rows fullScan(Connection connection) throws SQLException {
    Script script = Script.of(NO_TIMEOUT, NO_TRANSACTION_TIMEOUT, FULL_SCAN);
    return RoundTrip.execute(connection, script, new Binds()).of(FULL_SCAN);
  }
}
