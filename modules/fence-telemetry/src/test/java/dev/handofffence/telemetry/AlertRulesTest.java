package dev.handofffence.telemetry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the behavior of the Prometheus alert rules. */
class AlertRulesTest {

  private static final Path RULES = Path.of("monitoring", "prometheus-alerts.yml");
  private static final Path CASES = Path.of("monitoring", "prometheus-alerts-test.yml");

  @Test
  void everyRule_hasAFiringAndASilentCase() throws IOException {
    List<String> rules =
        Pattern.compile("alert: (\\w+)")
            .matcher(Files.readString(RULES))
            .results()
            .map(match -> match.group(1))
            .toList();
    String cases = Files.readString(CASES);

    assertThat(rules)
        .isNotEmpty()
        .allMatch(rule -> cases.contains("name: " + rule + " fires"), "has a firing case")
        .allMatch(rule -> cases.contains("name: " + rule + " is silent"), "has a silent case");
  }

  /** Needs {@code promtool} on the {@code PATH}. */
  @Test
  @Tag("slow")
  void promtool_passesAllCases() throws Exception {
    Process promtool =
        new ProcessBuilder("promtool", "test", "rules", CASES.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), UTF_8);

    assertThat(promtool.waitFor()).as(output).isZero();
  }
}
