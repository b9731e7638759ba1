package dev.handofffence.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.Field;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/** Reads the 64-bit ID of the current transaction. */
public final class TransactionIdSql {

  private static final Field<Boolean> IS_ASSIGNED =
      DSL.field(
              SessionSettings.function("pg_current_xact_id_if_assigned", SQLDataType.OTHER)
                  .isNotNull())
          .as("is_assigned");
  private static final Statement HAS_WRITTEN = Statement.ofRows(DSL.select(IS_ASSIGNED));

  private TransactionIdSql() {}

  /** Returns whether the open transaction has written or locked a row. */
  public static boolean hasWritten(Connection connection) throws SQLException {
    return RoundTrip.query(connection, HAS_WRITTEN).single().get(IS_ASSIGNED);
  }

  /** Returns the ID of the current transaction. PostgreSQL assigns one if necessary. */
  public static Field<String> assigned() {
    return SessionSettings.function("pg_current_xact_id", SQLDataType.OTHER)
        .cast(SQLDataType.VARCHAR);
  }
}
