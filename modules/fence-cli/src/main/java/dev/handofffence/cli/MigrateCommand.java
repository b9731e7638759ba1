package dev.handofffence.cli;

import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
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
    WorkStore.of(SchemaOwner.of(database)).deploy();
    print(Rows.one().with("upToDate", true), "The schema is up to date.");
    return ExitCode.OK;
  }
}
