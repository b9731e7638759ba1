package dev.handofffence.cli;

import dev.handofffence.operator.WorkOperator;
import picocli.CommandLine.Option;

/** The base class of operator commands that have a dry run but need no confirmation. */
abstract class PreviewableCommand extends StoreCommand {

  @Option(names = "--dry-run", description = "Shows what would happen, without changing anything.")
  boolean isDryRun;

  /** Runs the command and returns its exit code. */
  abstract int execute();

  @Override
  final WorkOperator operator() {
    return isDryRun ? super.operator().dryRun() : super.operator();
  }

  @Override
  public final Integer call() {
    int exit = execute();
    if (isDryRun) {
      err().println("Dry run; nothing was changed.");
    }
    return exit;
  }
}
