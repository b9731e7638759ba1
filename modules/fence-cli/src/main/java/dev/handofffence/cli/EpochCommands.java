package dev.handofffence.cli;

import dev.handofffence.operator.WorkFilter;
import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import java.util.UUID;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code fence epoch} commands, for use after a restore. The {@code rotate} command locks out
 * processes that started earlier, and suspends unfinished jobs. The {@code release} command lets
 * those jobs continue.
 */
@Command(
    name = "epoch",
    description = "Manages the epoch, which locks out old processes after a restore.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      EpochCommands.Show.class,
      EpochCommands.Rotate.class,
      EpochCommands.Release.class
    })
final class EpochCommands {

  private EpochCommands() {}

  @Command(name = "show", description = "Shows the active epoch.")
  static final class Show extends StoreCommand {

    @Override
    public Integer call() {
      Rows.of("epoch")
          .add(WorkStore.of(database.dataSource()).epoch().map(UUID::toString).orElse("none"))
          .printOne(out(), asJson);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "rotate",
      description = {
        "Starts a new epoch. Running processes are locked out until they restart.",
        "Unfinished jobs are suspended until you run fence epoch release."
      })
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Rotate extends StoreCommand {

    @Mixin private AuditOptions audit;

    @Override
    public Integer call() throws SQLException {
      UUID epoch = WorkStore.of(SchemaOwner.of(database)).rotateEpoch(audit.actor(), audit.reason);
      Rows.of("epoch").add(epoch).printOne(out(), asJson);
      err().println("Epoch rotated. Restart all processes, then run fence epoch release.");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "release",
      description = "Releases the jobs that were suspended by an epoch rotation.")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Release extends StoreCommand {

    @ArgGroup(multiplicity = "1")
    private RestoreChoice choice;

    @Mixin private IdempotentAuditOptions audit;

    @Mixin private Confirmation confirmation;

    static final class RestoreChoice {
      @Option(
          names = "--restored",
          description = {
            "The database was restored from a backup or may have lost commits.",
            "Jobs run only if they are safe to repeat. The others must be resolved."
          })
      private boolean isRestored;

      @SuppressWarnings("UnusedVariable") // declared so that the user must choose explicitly
      @Option(names = "--not-restored", description = "No commits were lost. All jobs continue.")
      private boolean isNotRestored;
    }

    @Override
    public Integer call() {
      return confirmation.execute(
          this,
          operator(),
          WorkFilter.all(),
          (operator, jobs) ->
              choice.isRestored
                  ? operator.releaseAfterRestore(jobs, audit.toAuditInfo())
                  : operator.releaseAfterRotation(jobs, audit.toAuditInfo()));
    }
  }
}
