package dev.handofffence.internal.store;

import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.Routines;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/**
 * Checks the integrity of a store. It detects rows that are missing after an incomplete copy of the
 * database, and schema changes that hide jobs from workers.
 */
public final class IntegritySql {
  private static final Param<Boolean> FULL_SCAN = param("full_scan", SQLDataType.BOOLEAN);
  private static final Field<String[]> PROBLEMS =
      Routines.integrityProblems(FULL_SCAN).as("problems");
  private static final Statement CHECK = Statement.ofRows(select(PROBLEMS));

  /** Disables the role's statement timeout, which may be too short for a full scan. */
  private static final Statement NO_TIMEOUT =
      Statement.of(
          select(SessionSettings.setLocally("statement_timeout", inline("0"))).where(FULL_SCAN));

  private IntegritySql() {}

  /** Checks the system catalog and a sample of the unfinished jobs. */
  public static List<String> sample(Connection connection) throws SQLException {
    return problems(connection, false);
  }

  /** Checks the system catalog and all jobs. */
  public static List<String> fullScan(Connection connection) throws SQLException {
    return problems(connection, true);
  }

  private static List<String> problems(Connection connection, boolean fullScan)
      throws SQLException {
    Binds binds = new Binds().set(FULL_SCAN, fullScan);
    return List.of(
        RoundTrip.execute(connection, Script.of(NO_TIMEOUT, CHECK), binds)
            .of(CHECK)
            .single()
            .get(PROBLEMS));
  }
}
