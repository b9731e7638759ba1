package dev.handofffence.internal.jdbc;

import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/**
 * Detects a connection to a Citus data node. The store exists only on the coordinator, so on a data
 * node it seems to be missing or inaccessible. Reporting a missing schema or grant would mislead
 * the user, who needs to connect to the coordinator instead.
 */
public final class DataNodeSql {

  private static final Field<Boolean> FOUND = Columns.named("found", SQLDataType.BOOLEAN);

  private static final Statement HAS_CITUS =
      Statement.ofRows(
          resultQuery("select pg_catalog.to_regclass('pg_catalog.pg_dist_local_group') is not null")
              .coerce(FOUND));

  /** The coordinator is in group 0. */
  private static final Statement IS_DATA_NODE =
      Statement.ofRows(
          resultQuery(
                  "select exists (select from pg_catalog.pg_dist_local_group where groupid <> 0)")
              .coerce(FOUND));

  private DataNodeSql() {}

  public static boolean isDataNode(Connection connection) throws SQLException {
    return RoundTrip.query(connection, HAS_CITUS).single().get(FOUND)
        && RoundTrip.query(connection, IS_DATA_NODE).single().get(FOUND);
  }

  /**
   * Returns whether a statement failed because it ran on a data node. Queries the server only if an
   * object or a privilege was missing. Returns false if the connection is no longer usable.
   */
  public static boolean explains(Connection connection, Exception failure) {
    FailureKind kind = FailureKind.of(failure);
    try {
      return (kind == FailureKind.SCHEMA_MISSING || kind == FailureKind.NOT_GRANTED)
          && isDataNode(connection);
    } catch (SQLException e) {
      return false;
    }
  }

  /** Throws {@code CITUS_DATA_NODE} if a statement failed because it ran on a data node. */
  public static void throwIfExplains(Connection connection, SQLException failure) {
    if (explains(connection, failure)) {
      throw new FenceException(Problem.CITUS_DATA_NODE, null, failure);
    }
  }
}
