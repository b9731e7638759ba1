package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A refusal of the library names no option of the CLI, which adds its own. */
class OptionHintsTest {

  private static final Path CORE = Path.of("../../fence-core/src/main/java");
  private static final Pattern OPTION = Pattern.compile("--[a-z][a-z-]+");
  private static final Pattern TEXT = Pattern.compile("\"(?:[^\"\\\\\\n]|\\\\.)*+\"");

  /** These tell an operator which commands to run, or quote pg_dump, and refuse no call. */
  private static final List<String> INSTRUCTIONS =
      List.of(
          "Doctor",
          "FailoverDetection",
          "RemainingTask",
          "StoredFailover",
          "CommandWarning",
          "StoreCheck");

  @Test
  void library_namesNoOption() throws IOException {
    assertThat(texts()).filteredOn(text -> OPTION.matcher(text).find()).isEmpty();
  }

  @Test
  void eachHint_belongsToAMessage_andToAnOption() throws IOException {
    String messages = String.join("\n", texts());
    String commands = Files.readString(Path.of("src/test/resources/commands.txt"));

    OptionHints.BY_SETTING.forEach((setting, hint) -> {
      assertThat(messages.contains(setting)).as("a message has %s", setting).isTrue();
      assertThat(OPTION.matcher(hint).results())
          .isNotEmpty()
          .allMatch(option -> commands.contains(option.group()));
    });
  }

  @Test
  void refusedJobs_areExplainedWithTheOptions() {
    StringWriter out = new StringWriter();

    Output.printRefusals(new PrintWriter(out), Map.of(Problem.RELEASE_REQUIRED, 1L));

    assertThat(out.toString())
        .contains("(fence settlement apply --release)", "(fence failover release --no-record)");
  }

  private static List<String> texts() throws IOException {
    List<String> texts = new ArrayList<>();
    try (Stream<Path> files = Files.walk(CORE)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!INSTRUCTIONS.contains(file.getFileName().toString().replace(".java", ""))) {
          TEXT.matcher(Files.readString(file)).results().forEach(text -> texts.add(text.group()));
        }
      }
    }
    return texts;
  }
}
