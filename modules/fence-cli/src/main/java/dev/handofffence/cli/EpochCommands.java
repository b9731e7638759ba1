package dev.handofffence.cli;

import dev.handofffence.operator.WorkFilter;
import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import java.util.UUID;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Commands about the epoch: the generation of processes that may use the store. */
@Command(
    name = "epoch",
    description = "Locks out every process that was started before, as needed after a restore.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      EpochCommands.Show.class,
      EpochCommands.Rotate.class,
      EpochCommands.Release.class
    })
final class EpochCommands {

  private EpochCommands() {}

  /** Which epoch is active. */
  @Command(name = "show", description = "Says which epoch is active.")
  static final class Show extends StoreCommand {

    @Override
    public Integer call() {
      Rows.of("epoch")
          .add(WorkStore.of(login.dataSource()).epoch().map(UUID::toString).orElse("none"))
          .printOne(out(), asJson);
      return Exit.DONE;
    }
  }

  /** Begins another one. */
  @Command(
      name = "rotate",
      description = {
        "Locks out every process that was started before: restart them afterwards.",
        "Work that was accepted before waits for fence epoch release."
      })
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Rotate extends StoreCommand {

    @Mixin private AuditOptions why;

    @Override
    public Integer call() throws SQLException {
      UUID epoch = WorkStore.of(Owner.of(login)).rotateEpoch(why.actor(), why.reason);
      Rows.of("epoch").add(epoch).printOne(out(), asJson);
      err()
          .println(
              "Every process that was started before is locked out. Restart the workers, then let"
                  + " the Work go on with fence epoch release.");
      return Exit.DONE;
    }
  }

  /** Lets Work of older epochs go on. */
  @Command(
      name = "release",
      description = "Lets Work go on that was accepted before the last change of the epoch.")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Release extends StoreCommand {

    @ArgGroup(multiplicity = "1")
    private Past past;

    @Mixin private AuditOptions why;

    @Option(names = "--dry-run", description = "Only says what would be done.")
    private boolean isDryRun;

    /** One of two. */
    static final class Past {
      @Option(
          names = "--restored",
          description = {
            "The database was restored from a backup, or may have lost commits:",
            "what may be repeated runs, all other Work waits for evidence."
          })
      private boolean isRestored;

      @SuppressWarnings("UnusedVariable") // it is the one of two that says no
      @Option(names = "--not-restored", description = "Nothing was lost: everything goes on.")
      private boolean isNotRestored;
    }

    @Override
    public Integer call() {
      var operator = isDryRun ? operator().dryRun() : operator();
      return Output.decided(
          this,
          past.isRestored
              ? operator.releaseAfterRestore(WorkFilter.all(), why.decision())
              : operator.releaseAfterRotation(WorkFilter.all(), why.decision()),
          isDryRun);
    }
  }
}
