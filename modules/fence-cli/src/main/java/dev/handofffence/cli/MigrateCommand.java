package dev.handofffence.cli;

import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import javax.sql.DataSource;
import picocli.CommandLine.Command;

/**
 * The {@code fence migrate} command, which applies the library's migrations as the schema owner.
 */
@Command(
    name = "migrate",
    description = {
      "Migrates the schema to this version and updates the grants.",
      "Run it as the schema owner or a superuser, before upgrading the application."
    })
final class MigrateCommand extends StoreCommand {

  @Override
  public Integer call() throws SQLException {
    DataSource owner = SchemaOwner.of(database);
    int before = SchemaVersionSql.read(owner);
    WorkStore.of(owner).deploy();
    int after = SchemaVersionSql.read(owner);
    print(
        Rows.one().with("upToDate", true).with("migrated", after != before).with("version", after),
        describe(before, after));
    return ExitCode.OK;
  }

  private static String describe(int before, int after) {
    if (before == after) {
      return "The schema already has version " + after + ". There was nothing to migrate.";
    }
    return before == SchemaVersionSql.NONE
        ? "Created the schema with version " + after + "."
        : "Migrated the schema from version " + before + " to " + after + ".";
  }
}
