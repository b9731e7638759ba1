package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Compares the CLI's commands, options and parameters with a snapshot file. Users' scripts depend
 * on them, so they must not change by accident.
 */
class CommandSnapshotTest {

  private static final Path SNAPSHOT = Path.of("src/test/resources/commands.txt");

  @Test
  void commandsAndOptions_matchTheSnapshot() throws IOException {
    String actual = describeCommand("fence", Fence.commandLine(Map.of(), prompt -> ""));
    if (Boolean.getBoolean("fence.docs.write")) {
      Files.writeString(SNAPSHOT, actual);
    }

    assertThat(SNAPSHOT)
        .as("if the change is intended, rerun with \"-Dfence.docs.write=true\"")
        .hasContent(actual);
  }

  /** Lists a command with one line per argument, followed by its subcommands. */
  private static String describeCommand(String name, CommandLine command) {
    StringBuilder text = new StringBuilder(name + "\n");
    command.getCommandSpec().args().stream()
        .filter(argument -> !argument.inherited())
        .map(CommandSnapshotTest::describeArgument)
        .sorted()
        .forEach(line -> text.append("  ").append(line).append('\n'));
    new TreeMap<>(command.getSubcommands())
        .forEach((childName, child) ->
            text.append(
                childName.equals(child.getCommandName())
                    ? describeCommand(name + " " + childName, child)
                    : name + " " + childName + " (alias of " + child.getCommandName() + ")\n"));
    return text.toString();
  }

  private static String describeArgument(ArgSpec argument) {
    String name =
        argument instanceof OptionSpec option
            ? String.join(", ", option.names())
            : "parameter " + ((CommandLine.Model.PositionalParamSpec) argument).index();
    return name
        + (argument.arity().max() > 0 ? " " + argument.paramLabel() : "")
        + (argument.required() && argument.group() == null ? " (required)" : "")
        + (argument.scopeType() == CommandLine.ScopeType.INHERIT ? " (also in subcommands)" : "");
  }
}
