package dev.handofffence.internal.operations.admin;

import static dev.handofffence.internal.sql.Columns.named;
import static java.util.stream.Collectors.joining;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.jdbc.TimedConnections;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/**
 * Converts a store of format 0, which has other versions of the scripts V1 to V13. Afterward, it is
 * what the released scripts create, and the later migrations apply as usual.
 *
 * <p>The conversion renames columns that the former library uses, so its workers must have stopped.
 * No row of a job changes. The SQL is text, because the generated types describe a later schema.
 */
final class ConversionSql {

  /** A script, with its Flyway checksum in format 0 and as it was released. */
  private record Checksums(String name, int formerChecksum, int checksum) {}

  private static final List<Checksums> SCRIPTS =
      List.of(
          new Checksums("V1__handoff_fence_store.sql", -1162527602, -825409567),
          new Checksums("V2__work.sql", 1879960415, 1119223821),
          new Checksums("V3__failover.sql", -1263696906, 248922766),
          new Checksums("V4__retention.sql", 171140002, 151877148),
          new Checksums("V5__grants.sql", -1558459142, -874795668),
          new Checksums("V6__evidence.sql", 1950735476, 1307623702),
          new Checksums("V7__views.sql", 1047790373, 1329116508),
          new Checksums("V8__integrity.sql", -483313905, -1874682350),
          new Checksums("V9__flow_control.sql", -1927473016, -1701490863),
          new Checksums("V10__schedules.sql", -1428222530, 1404568926),
          new Checksums("V11__statistics.sql", -888521465, -1603354808),
          new Checksums("V12__citus.sql", -744636144, -1501033423),
          new Checksums("V13__ordering.sql", -302059767, -1871398264));

  /** Matches the functions, views and comments of those scripts, which never change. */
  private static final Pattern DEFINITION =
      Pattern.compile(
          "(?ms)^(?:CREATE FUNCTION|CREATE VIEW|COMMENT ON) "
              + "(?>\\$\\$.*?\\$\\$|--[^\n]*|'[^']*'|[^;$'-]+|[^;])*+;");

  private static final Field<String> TEXT = named("text", SQLDataType.CLOB);

  private static final Statement HAS_FORMER_COLUMN =
      textQuery(
          """
          SELECT 1::text FROM pg_catalog.pg_attribute a
            JOIN pg_catalog.pg_class c ON c.oid = a.attrelid
            JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
          WHERE (n.nspname, c.relname, a.attname) = ('durable', 'permit', 'settled_at')
          """);

  /** Identifies format 0 also where Liquibase keeps the history. */
  private static final Statement HAS_FORMER_FUNCTIONS =
      textQuery(
          """
          SELECT 1::text FROM pg_catalog.pg_proc WHERE pronamespace = 'durable'::regnamespace
          HAVING encode(sha256(convert_to(string_agg(proname || prosrc, '' ORDER BY proname), 'UTF8')), 'hex')
            LIKE 'c8e1efe55a3baa4bbefdf06e%'
          """);

  private static final Statement LOCK =
      textQuery(
          """
          SELECT durable.begin_migration(ARRAY(
            SELECT oid::regclass FROM pg_catalog.pg_class
            WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r'
              AND relname NOT IN ('citus_anchor', 'durable_schema_history')))::text
          """);

  private static final Statement LIVE_WORKERS =
      textQuery("SELECT DISTINCT display_name FROM durable.live_worker");

  /** Lifts the limit of {@code begin_migration}, which protects running workers. */
  private static final Statement NO_TIMEOUT = Statement.ofText("SET LOCAL statement_timeout = 0");

  private ConversionSql() {}

  /** Does nothing unless the store is older than format 1. */
  static void run(DataSource owner, Optional<MigrationHistorySql> history) {
    OwnTransaction.run(
        TimedConnections.of(owner, Duration.ZERO),
        "Converting the store",
        connection -> {
          try {
            return convert(connection, history);
          } catch (SQLException e) {
            throw SqlFailure.ofMigration(e);
          }
        });
  }

  private static boolean convert(Connection connection, Optional<MigrationHistorySql> history)
      throws SQLException {
    if (query(connection, HAS_FORMER_COLUMN).isEmpty()) {
      return false;
    }
    query(connection, LOCK);
    if (query(connection, HAS_FORMER_COLUMN).isEmpty()) {
      return false; // another instance was faster
    }
    if (query(connection, HAS_FORMER_FUNCTIONS).isEmpty()) {
      throw MigrationHistorySql.unknown("its functions are not those of any release");
    }
    List<String> workers = query(connection, LIVE_WORKERS);
    if (!workers.isEmpty()) {
      throw new FenceException(
          Problem.SCHEMA_TOO_OLD,
          "The store has format 0, which is converted only while no worker runs. Stop these workers"
              + " first: "
              + String.join(", ", workers));
    }
    if (history.isPresent()) {
      replaceChecksums(connection, history.get());
    }
    String script =
        Bundled.read("conversion/format-0.sql").replace("-- {definitions}", definitions());
    RoundTrip.execute(
        connection,
        Script.of(
            NO_TIMEOUT, Statement.ofText("DO $conversion$ BEGIN\n" + script + "END $conversion$")),
        new Binds());
    return true;
  }

  private static void replaceChecksums(Connection connection, MigrationHistorySql history)
      throws SQLException {
    for (Checksums script : SCRIPTS) {
      Statement update =
          Statement.ofRows(
              resultQuery(
                      "UPDATE {0} SET checksum = {1} WHERE script LIKE {2} AND checksum = {3} AND success RETURNING script",
                      history.qualifiedName(),
                      inline(script.checksum()),
                      inline("%" + script.name()),
                      inline(script.formerChecksum()))
                  .coerce(TEXT));
      if (query(connection, update).isEmpty()) {
        throw MigrationHistorySql.unknown("its history has another version of " + script.name());
      }
    }
  }

  private static String definitions() {
    return SCRIPTS.stream()
        .flatMap(script -> DEFINITION.matcher(Bundled.read("migration/" + script.name())).results())
        .map(definition -> definition.group().replaceFirst("^CREATE", "CREATE OR REPLACE"))
        .collect(joining("\n"));
  }

  private static Statement textQuery(String sql) {
    return Statement.ofRows(resultQuery(sql).coerce(TEXT));
  }

  private static List<String> query(Connection connection, Statement query) throws SQLException {
    return RoundTrip.query(connection, query).map(row -> row.get(TEXT));
  }
}
