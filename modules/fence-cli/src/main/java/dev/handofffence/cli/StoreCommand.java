package dev.handofffence.cli;

import dev.handofffence.operator.WorkOperator;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options that all commands share. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
abstract class StoreCommand implements Callable<Integer> {

  @Mixin ConnectionOptions login;

  @Option(names = "--json", description = "Answer in JSON.")
  boolean asJson;

  @Spec private CommandSpec spec;

  final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /** For what is no part of the answer. */
  final PrintWriter err() {
    return spec.commandLine().getErr();
  }

  final WorkOperator operator() {
    return WorkOperator.of(login.dataSource());
  }

  /** Returns what the shell is told about a search; tells people when it has found nothing. */
  final int found(boolean hasFound, FilterOptions which) {
    if (!hasFound) {
      err().println(which.nothing());
    }
    return hasFound ? Exit.DONE : Exit.NOTHING_MATCHES;
  }

  final ParameterException usageError(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
