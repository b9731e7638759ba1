package dev.handofffence.internal.operations.admin;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.resultQuery;
import static org.jooq.impl.DSL.select;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jooq.Field;
import org.jooq.Name;

/** The Flyway history table that records the library's migrations. */
record MigrationHistorySql(String schema, String table) {

  static final MigrationHistorySql DEFAULT =
      new MigrationHistorySql("durable", "durable_schema_history");

  /** The description that Flyway derives from the file name of the library's first migration. */
  private static final String FIRST_MIGRATION = "handoff fence store";

  private static final Field<String> SCHEMA = field(name("nspname"), String.class);
  private static final Field<String> TABLE = field(name("relname"), String.class);
  private static final Field<String> VERSION = field(name("version"), String.class);
  private static final Field<String> DESCRIPTION = field(name("description"), String.class);

  /**
   * Finds tables that have the columns of a Flyway history table. A table outside the {@code
   * durable} schema counts only if it is readable and has the same owner as the {@code durable}
   * schema.
   */
  private static final Statement CANDIDATES =
      Statement.ofRows(
          resultQuery(
                  """
                  select n.nspname, c.relname
                  from pg_catalog.pg_class c
                    join pg_catalog.pg_namespace n on n.oid = c.relnamespace
                    join pg_catalog.pg_namespace library on library.nspname = 'durable'
                  where c.relkind = 'r'
                    and (n.oid = library.oid
                         or c.relowner = library.nspowner
                           and pg_catalog.has_schema_privilege(n.oid, 'USAGE')
                           and pg_catalog.has_table_privilege(c.oid, 'SELECT'))
                    and 3 = (select count(*) from pg_catalog.pg_attribute a
                             where a.attrelid = c.oid
                               and a.attname in ('installed_rank', 'version', 'description'))
                  order by n.oid <> library.oid, c.oid
                  """)
              .coerce(SCHEMA, TABLE));

  /**
   * Returns the history table to use, or empty if the store exists but has no such table. The table
   * can be missing, for example, if the application copied the library's scripts into its own
   * migrations under different version numbers.
   */
  static Optional<MigrationHistorySql> find(DataSource owner) {
    return OwnerConnection.with(
        owner, "Finding the Flyway history table", MigrationHistorySql::find);
  }

  private static Optional<MigrationHistorySql> find(Connection connection) throws SQLException {
    // A concurrent deployment creates the history table first and the store second. Reading them
    // in the opposite order ensures that a new store is never seen without its history table.
    boolean storeExists =
        CatalogSql.values(RoundTrip.query(connection, CatalogSql.COLUMNS))
            .contains("store.store_id");
    List<MigrationHistorySql> candidates =
        RoundTrip.query(connection, CANDIDATES)
            .map(row -> new MigrationHistorySql(row.get(SCHEMA), row.get(TABLE)));
    for (MigrationHistorySql candidate : candidates) {
      if (candidate.listsFirstMigration(connection)) {
        return Optional.of(candidate);
      }
    }
    // No table lists the first migration. It may still be running or have failed, so use a history
    // table in the library's schema if there is one. Otherwise, the default table applies only if
    // the store has yet to be created.
    return candidates.stream()
        .filter(candidate -> candidate.schema.equals(DEFAULT.schema))
        .findFirst()
        .or(() -> storeExists ? Optional.empty() : Optional.of(DEFAULT));
  }

  /** Refuses a store that no release has created. */
  static FenceException unknown(String cause) {
    return new FenceException(
        Problem.SCHEMA_INCONSISTENT,
        "The store was not migrated, because "
            + cause
            + ". An edited script or a development build has created it. Do not repair the history,"
            + " because the schema would still differ. Keep using the library that created it");
  }

  Name qualifiedName() {
    return name(schema, table);
  }

  private boolean listsFirstMigration(Connection connection) throws SQLException {
    Statement query =
        Statement.ofRows(
            select(VERSION)
                .from(qualifiedName())
                .where(VERSION.eq(inline("1")))
                .and(DESCRIPTION.eq(inline(FIRST_MIGRATION))));
    return !RoundTrip.query(connection, query).isEmpty();
  }
}
