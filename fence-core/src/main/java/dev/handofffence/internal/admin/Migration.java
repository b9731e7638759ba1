package dev.handofffence.internal.admin;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;

/** Applies the migrations with Flyway, an optional dependency. */
final class Migration {

  private Migration() {}

  static void run(DataSource owner, MigrationHistorySql history) {
    try {
      // CREATE INDEX CONCURRENTLY would wait forever for the transaction in which Flyway holds its
      // lock by default. A session lock avoids that, but a pooler may never release it.
      boolean isPooled = OwnerConnection.with(owner, "Migrating the schema", Doctor::usesPooler);
      Flyway.configure()
          .configuration(Map.of("flyway.postgresql.transactional.lock", String.valueOf(isPooled)))
          .dataSource(owner)
          .locations("classpath:durable/migration")
          .failOnMissingLocations(true)
          .outputQueryResults(false)
          .lockRetryCount(600) // one retry per second while another process migrates
          .schemas(history.schema())
          .table(history.table())
          // The history table may also list the application's migrations, with higher versions.
          .ignoreMigrationPatterns("*:missing", "*:future")
          .outOfOrder(!history.equals(MigrationHistorySql.DEFAULT))
          .load()
          .migrate();
    } catch (FlywayException e) {
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        if (cause instanceof SQLException sql) {
          throw SqlFailure.ofMigration(sql);
        }
      }
      // The error code is compared by name, because its enum differs between Flyway versions.
      if (String.valueOf(e.getErrorCode())
          .equals("NON_EMPTY_SCHEMA_WITHOUT_SCHEMA_HISTORY_TABLE")) {
        throw new FenceException(
            Problem.SCHEMA_INCONSISTENT,
            "Schema durable contains objects that the library did not create. "
                + SqlFailure.ONE_STORE
                + ". Rename the existing schema or use another database.",
            e);
      }
      throw new FenceException(Problem.SCHEMA_INCONSISTENT, "Flyway rejected the migrations", e);
    }
  }
}
