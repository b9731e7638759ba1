package dev.handofffence.cli;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.table;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** Reads the version of the schema, even if this library cannot use that version. */
final class SchemaVersionSql {

  /** The version of a database without a store. */
  static final int NONE = 0;

  private SchemaVersionSql() {}

  static int read(DataSource owner) throws SQLException {
    try (Connection connection = owner.getConnection()) {
      DSLContext db = DSL.using(connection, SQLDialect.POSTGRES);
      boolean hasStore =
          db.fetchExists(
              table("pg_catalog.pg_attribute"),
              DSL.condition(
                  "attrelid = pg_catalog.to_regclass('durable.store') and attname = 'schema_version'"));
      return hasStore
          ? db.select(field(name("schema_version"), Integer.class))
              .from(table(name("durable", "store")))
              .fetchOptionalInto(Integer.class)
              .orElse(NONE)
          : NONE;
    }
  }
}
