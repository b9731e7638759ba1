package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the documented commands also work in PowerShell, including version 5.1, which comes
 * with Windows. A block that needs a Unix system is marked as {@code bash}, and its page says so.
 */
class PowerShellTest {

  /** Tells a command, or an option for one, from output and code. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "([A-Z_]+=\\S+ |-D\\S+=|(mvn|gradle|java|fence|psql|pg_dump|pg_restore|createdb|docker|git"
              + "|node|npx|curl|tinkey|export|alias|kill|sleep|for \\w+ in) ).*");

  /** What PowerShell reads differently outside quotes, and what to write instead. */
  private static final Map<String, String> RULES =
      Map.of(
          "(^| )-[A-Za-z]\\S*\\.", "quote an option that has a dot",
          ",", "quote an argument that has a comma",
          "^([A-Z_]+=|export )", "name the environment variable in the text",
          "&|\\\\$", "write one command per line",
          "(^| )@|[(){}<]", "quote the argument",
          "^(alias|kill|for) |/dev/null", "mark the block as bash");

  @Test
  void everyCommand_worksInPowerShell() {
    assertThat(
            Page.all().stream()
                .flatMap(page ->
                    page.commands("", "sh").stream()
                        .flatMap(command -> problems(command).stream())
                        .map(problem -> page + ": " + problem)))
        .isEmpty();
  }

  /** In PowerShell 5.1, {@code curl} is an alias of a command with other options. */
  @Test
  void pageWithCurl_namesTheProgramForWindows() {
    assertThat(Page.all())
        .filteredOn(page -> page.commands("", "sh").stream().anyMatch(c -> c.startsWith("curl ")))
        .filteredOn(page -> !page.text().contains("`curl.exe`"))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mvn exec:java -Dexec.mainClass=Main",
        "mvn dependency:copy -DoutputDirectory=.",
        "-Dfence.test.image=NAME",
        "mvn verify -Pfull,nightly",
        "PGDATABASE=shop fence init",
        "export PGHOST=db2",
        "git tag v1 && git push",
        "mvn verify \\",
        "curl localhost/orders?id=1&cents=2",
        "psql -f <(cat a)",
        "alias fence=\"java -jar fence.jar\""
      })
  void posixSyntax_isRejected(String command) {
    assertThat(problems(command)).isNotEmpty();
  }

  private static List<String> problems(String command) {
    if (!COMMAND.matcher(command).matches()) {
      return List.of();
    }
    // A quoted argument can continue on the next line.
    String unquoted = command.replaceAll("\"[^\"]*(\"|$)|'[^']*'| +#.*", "");
    return RULES.entrySet().stream()
        .filter(rule -> Pattern.compile(rule.getKey()).matcher(unquoted).find())
        .map(rule -> command + " (" + rule.getValue() + ")")
        .toList();
  }
}
