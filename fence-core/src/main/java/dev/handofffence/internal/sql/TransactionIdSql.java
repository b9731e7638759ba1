package dev.handofffence.internal.sql;

import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** The id of the current transaction, in 64 bits. */
public final class TransactionIdSql {

  private TransactionIdSql() {}

  /** Assigns an id when the transaction has none. */
  public static Field<Long> assigned() {
    return SessionSettings.function("pg_current_xact_id", SQLDataType.OTHER)
        .cast(SQLDataType.VARCHAR)
        .cast(SQLDataType.BIGINT);
  }
}
