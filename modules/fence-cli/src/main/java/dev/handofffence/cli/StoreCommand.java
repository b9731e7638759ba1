package dev.handofffence.cli;

import dev.handofffence.operator.WorkOperator;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The base class of commands that connect to the database. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
abstract class StoreCommand implements Callable<Integer> {

  @Mixin ConnectionOptions database;

  @Option(names = "--json", description = "Prints JSON.")
  boolean asJson;

  @Spec private CommandSpec spec;

  final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /** Returns the stream for progress and error messages. */
  final PrintWriter err() {
    return spec.commandLine().getErr();
  }

  final WorkOperator operator() {
    return WorkOperator.of(database.dataSource());
  }

  /** Returns the exit code of a search, and prints a message if nothing matched. */
  final int found(boolean hasFound, FilterOptions filters) {
    if (!hasFound) {
      err().println(filters.noMatchMessage());
    }
    return hasFound ? Exit.OK : Exit.NO_MATCH;
  }

  final ParameterException usageError(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
