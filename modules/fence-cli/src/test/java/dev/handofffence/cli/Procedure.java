package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Follows sections of a page in docs/operations literally. It runs their commands, and the actions
 * that a drill has attached to their phrases, in the order in which the page has them.
 */
final class Procedure {

  /**
   * Matches a command on its own lines, one in a numbered step, or a complete one in a sentence.
   */
  private static final Pattern COMMAND =
      Pattern.compile(
          "(?m)^(fence|psql|pg_dump|pg_restore) .*(\\n {4}.*)*|(?<=^ {3})fence .*|(?<=`)fence [^`]* --reason [^`]*");

  private final Drill drill;
  private final String page;
  private final Map<String, Runnable> actions = new LinkedHashMap<>();
  private final Map<String, Consumer<String>> examples = new LinkedHashMap<>();
  private final List<String> conditions = new ArrayList<>();

  Procedure(Drill drill, String page) {
    this.drill = drill;
    try {
      this.page = Files.readString(Path.of("../../docs/operations", page));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Performs an action where the page first has the phrase. */
  Procedure at(String phrase, Runnable action) {
    actions.put(phrase, action);
    return this;
  }

  /**
   * Passes the {@code fence} commands with this beginning to an operator, who fills in real values.
   */
  Procedure adapt(String beginning, Consumer<String> operator) {
    examples.put(beginning, operator);
    return this;
  }

  /** Repeats the query that contains this text until it prints {@code t}. */
  Procedure repeatUntilTrue(String text) {
    conditions.add(text);
    return this;
  }

  /** Follows the sections with these headings. A section includes its numbered subsections. */
  void follow(String... headings) {
    String text = Stream.of(headings).map(this::section).collect(Collectors.joining("\n"));
    Map<Integer, Runnable> steps = new TreeMap<>();
    COMMAND
        .matcher(text)
        .results()
        .forEach(command -> steps.put(command.start(), () -> run(command.group())));
    actions.forEach((phrase, action) -> {
      Matcher place =
          Pattern.compile(Pattern.quote(phrase).replace(" ", "\\E\\s+\\Q")).matcher(text);
      assertThat(place.find()).as("%s says \"%s\"", List.of(headings), phrase).isTrue();
      steps.put(place.start(), action);
    });
    steps.values().forEach(Runnable::run);
  }

  private String section(String heading) {
    assertThat(page).contains("# " + heading + "\n");
    return page.split("# " + heading + "\n", 2)[1].split("\n#+ \\D", 2)[0];
  }

  private void run(String line) {
    String[] parts = line.split(" ", 2);
    if (parts[0].equals("fence")) {
      examples.entrySet().stream()
          .filter(example -> parts[1].startsWith(example.getKey()))
          .map(Map.Entry::getValue)
          .findFirst()
          .orElse(drill::fence)
          .accept(parts[1]);
    } else {
      String arguments =
          Pattern.compile("\\$(\\w+)")
              .matcher(parts[1])
              .replaceAll(variable -> drill.environment.getOrDefault(variable.group(1), ""));
      String[] words = DocumentedCommandsTest.words(arguments);
      if (conditions.stream().anyMatch(line::contains)) {
        Drill.await().until(() -> drill.original.run(parts[0], words), "t"::equals);
      } else {
        drill.original.run(parts[0], words);
      }
    }
  }
}
