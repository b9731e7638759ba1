package dev.handofffence.rails;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.rails.RailReport.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a build is judged and stopped. A shell script takes the place of Maven. */
@DisabledOnOs(OS.WINDOWS)
class TestRailTest {

  private static final String FUNCTIONS =
      """
      #!/bin/sh
      mkdir -p target/surefire-reports
      report() {
        echo "<testsuite tests='$2' failures='$3' errors='$4' skipped='$5'/>" \
      >target/surefire-reports/TEST-org.example.$1.xml
      }
      success() { echo '[INFO] BUILD SUCCESS'; }
      """;

  @TempDir private Path root;

  @Test
  void buildWithoutPostfix_passesAndNamesTheSkippedTest() throws IOException {
    RailReport report = build("report A 2 0 0 0; report PostfixTest 1 0 0 1; success");

    assertThat(report.outcome()).isEqualTo(Outcome.PASSED);
    assertThat(report.skippedTests()).containsExactly("PostfixTest");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "success",
        "report PostfixTest 1 0 0 1; success",
        "report A 2 0 0 1; success",
        "report A 2 0 0 0",
        "report A 2 0 0 0; success; exit 1",
        "report A 2 0 0 0; success; echo '[INFO] BUILD FAILURE'",
        "report A 2 0 0 0; echo '[ERROR] SurefireBooterForkException'; success"
      })
  void incompleteBuild_fails(String script) throws IOException {
    assertThat(build(script).outcome()).isEqualTo(Outcome.FAILED);
  }

  @Test
  void everyFailedClass_isNamed() throws IOException {
    RailReport report = build("report A 2 1 0 0; report B 2 0 1 0; success");

    assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
    assertThat(report.failure()).isEqualTo("tests failed in A, B");
  }

  @Test
  void buildPastTheLimit_fails() throws IOException {
    assertThat(build("exec sleep 600", Duration.ZERO).failure()).contains("exceeded the limit");
  }

  @Test
  void stoppedBuild_leavesNoDescendant() throws IOException {
    Process build =
        new ProcessBuilder("sh", "-c", "sleep 600 & trap '' TERM; echo $!; wait").start();
    ProcessHandle child =
        ProcessHandle.of(Long.parseLong(build.inputReader(StandardCharsets.UTF_8).readLine()))
            .orElseThrow();

    Processes.stopTree(build);

    assertThat(child.onExit()).succeedsWithin(Duration.ofMinutes(5));
  }

  private RailReport build(String script) throws IOException {
    return build(script, Duration.ofMinutes(5));
  }

  private RailReport build(String script, Duration limit) throws IOException {
    Path maven = Files.writeString(root.resolve("mvn"), FUNCTIONS + script);
    assertThat(maven.toFile().setExecutable(true)).isTrue();
    new RailRun("example", root, new SourceTree(root), new MavenLauncher(maven, List.of(), limit))
        .execute(new TestRail("example", run -> List.of()));
    return new ReportFile(root, "example").read().orElseThrow();
  }
}
