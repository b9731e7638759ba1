package dev.handofffence.internal.store;

import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.inline;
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
import org.jooq.impl.SQLDataType;

/**
 * Checks the integrity of a store. It detects rows that are missing after an incomplete copy of the
 * database, and schema changes that hide jobs from workers.
 */
public final class IntegritySql {
  private static final Field<String[]> PROBLEMS = named("problems", SQLDataType.CLOB.array());
  private static final Statement SAMPLE = query(false);
  private static final Statement FULL_SCAN = query(true);

  /** Disables the role's statement timeout, which may be too short for a full scan. */
  private static final Statement NO_TIMEOUT =
      Statement.of(select(SessionSettings.setLocally("statement_timeout", inline("0"))));

  private IntegritySql() {}

  private static Statement query(boolean fullScan) {
    return Statement.ofRows(select(Routines.integrityProblems(inline(fullScan)).as(PROBLEMS)));
  }

  /** Checks the system catalog and a sample of the unfinished jobs. */
  public static List<String> sample(Connection connection) throws SQLException {
    return List.of(RoundTrip.query(connection, SAMPLE).single().get(PROBLEMS));
  }

  /** Checks the system catalog and all jobs. */
  public static List<String> fullScan(Connection connection) throws SQLException {
    return List.of(
        RoundTrip.execute(connection, Script.of(NO_TIMEOUT, FULL_SCAN), new Binds())
            .of(FULL_SCAN)
            .single()
            .get(PROBLEMS));
  }
}
