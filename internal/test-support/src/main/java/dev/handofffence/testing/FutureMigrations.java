package dev.handofffence.testing;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * One script of each kind that "Rules for migration authors" in docs/internals/migrations.md
 * prescribes. These files test the tools that migrate, whereas {@link NextSchema} tests the code
 * that runs afterward.
 */
public final class FutureMigrations {

  /** The directory with the resources that the next release would add to the library's jar. */
  public static final Path ROOT =
      Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
          .map(directory -> directory.resolve("fence-core/src/test/resources/upgrade"))
          .filter(Files::isDirectory)
          .findFirst()
          .orElseThrow();

  /** The directory of the scripts. */
  public static final Path SCRIPTS = ROOT.resolve("durable/migration");

  /** The element that adds the scripts to a Liquibase changelog. */
  public static final String INCLUDE = "<include file=\"durable/liquibase/future.xml\"/>";

  private FutureMigrations() {}

  /** Runs an action with a context class loader that also finds the scripts. */
  public static <T> T onClassPath(Callable<T> action) throws Exception {
    Thread thread = Thread.currentThread();
    ClassLoader original = thread.getContextClassLoader();
    try (var loader = new URLClassLoader(new URL[] {ROOT.toUri().toURL()}, original)) {
      thread.setContextClassLoader(loader);
      return action.call();
    } finally {
      thread.setContextClassLoader(original);
    }
  }

  /** Inserts rows for several batches of the backfill, which commits nothing in an empty table. */
  public static void insertRows(DataSource owner) throws SQLException {
    try (Connection connection = owner.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          INSERT INTO durable.work (scope_key, work_id, contract_key, contract_name, idempotency_key, fingerprint, final_state)
          SELECT n % 3 - 1, gen_random_uuid(), 1, 'old', n, '', 'canceled' FROM generate_series(1, 2500) n
          """);
    }
  }

  /** Returns whether the constraint and the index are valid, and the inserted rows are filled. */
  public static boolean areApplied(DataSource owner) throws SQLException {
    try (Connection connection = owner.getConnection();
        Statement statement = connection.createStatement();
        ResultSet rows =
            statement.executeQuery(
                """
                SELECT FROM pg_index, pg_constraint
                WHERE indexrelid = to_regclass('durable.work_note_idx') AND indisvalid
                  AND conname = 'work_note_check' AND convalidated
                  AND NOT EXISTS (SELECT FROM durable.work WHERE contract_name = 'old' AND note IS NULL)
                """)) {
      return rows.next();
    }
  }
}
