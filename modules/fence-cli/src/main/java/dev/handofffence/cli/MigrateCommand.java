package dev.handofffence.cli;

import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import picocli.CommandLine.Command;

/** Brings a schema to the version of this jar. */
@Command(
    name = "migrate",
    description = {
      "Brings the schema to the version of this command, and grants the logins what it needs.",
      "Do that before the processes are updated. Needs the owner's login or a superuser's."
    })
final class MigrateCommand extends StoreCommand {

  @Override
  public Integer call() throws SQLException {
    WorkStore.of(Owner.of(login)).deploy();
    out().println("The schema is that of this version.");
    return Exit.DONE;
  }
}
