package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.handofffence.testing.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Verifies that the CLI can parse every {@code fence} command line in the documentation. */
class DocumentedCommandsTest {

  private static final Path PAGES = Path.of("../../docs");

  /** Matches a command line. Group 1 is the arguments. */
  private static final Pattern COMMAND = Pattern.compile("^ *fence ([^#\n]+)", Pattern.MULTILINE);

  /** Matches one argument, either quoted (group 1) or unquoted (group 2). */
  private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|(\\S+)");

  @Test
  void everyDocumentedCommand_parses() throws IOException {
    List<String> commands = commands();

    assertThat(commands).hasSizeGreaterThan(20);
    for (String command : commands) {
      assertThatCode(() -> Fence.commandLine(Map.of(), prompt -> "").parseArgs(words(command)))
          .as("fence " + command)
          .doesNotThrowAnyException();
    }
  }

  private static List<String> commands() throws IOException {
    List<String> commands = new ArrayList<>();
    for (Path page : SourceFiles.in(PAGES, ".md")) {
      COMMAND.matcher(Files.readString(page)).results().forEach(c -> commands.add(c.group(1)));
    }
    return commands;
  }

  static String[] words(String command) {
    Matcher word = WORD.matcher(command);
    List<String> words = new ArrayList<>();
    while (word.find()) {
      words.add(word.group(1) == null ? word.group(2) : word.group(1));
    }
    return words.toArray(String[]::new);
  }
}
