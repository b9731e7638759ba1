package dev.handofffence.rails;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.rails.RailReport.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which commands run on which JDK. A shell script takes the place of Maven. */
@DisabledOnOs(OS.WINDOWS)
class ReadmeRailTest {

  @TempDir private Path root;

  @Test
  void commandsOfTheReadme_runOnTheNewestJdk() throws IOException {
    RailReport report = runWithFailing("nothing");

    assertThat(report.outcome()).isEqualTo(Outcome.PASSED);
    assertThat(report.runs())
        .map(run -> run.command().replaceFirst(" -Dfence.facts.*", ""))
        .isEqualTo(
            Files.readAllLines(Path.of("../../README.md")).stream()
                .filter(line -> line.startsWith("mvn "))
                .limit(2)
                .map(line -> line.replaceFirst(" *#.*", ""))
                .toList());
    assertThat(root.resolve("target/rails/readme/quickstart.log"))
        .content()
        .contains("jdk-25.0.10");
    assertThat(root.resolve("target/rails/readme/verify.log")).content().contains("jdk-25.0.10");
    assertThat(new Checks(root, new SourceTree(root), List.of()).table(Rails.ALL))
        .containsPattern("readme .*Ran on JDK 25.0.10");
  }

  @ParameterizedTest
  @ValueSource(strings = {"-Pquickstart", "verify"})
  void failedCommand_failsTheStep(String argument) throws IOException {
    assertThat(runWithFailing(argument).outcome()).isEqualTo(Outcome.FAILED);
  }

  private RailReport runWithFailing(String argument) throws IOException {
    Path maven =
        Files.writeString(
            root.resolve("mvn"),
            """
            #!/bin/sh
            mkdir -p target/surefire-reports
            echo "<testsuite tests='1' failures='0' errors='0' skipped='0'/>" >target/surefire-reports/TEST-A.xml
            case "$* " in *" %s "*) exit 1 ;; esac
            echo "[INFO] BUILD SUCCESS on $JAVA_HOME"
            """
                .formatted(argument));
    assertThat(maven.toFile().setExecutable(true)).isTrue();
    Path jre = install("26");
    Files.delete(jre.resolve("bin/javac"));
    List<Jdk> jdks =
        Jdk.in(
            List.of(
                install("1.8.0_402"), install("25.0.3"), install("25.0.10"), install("21"), jre));
    Rail rail =
        new Rail() {
          @Override
          public String name() {
            return "readme";
          }

          @Override
          public void run(RailRun run) throws IOException {
            ReadmeRail.runOnNewest(run, jdks);
          }
        };
    new RailRun(rail.name(), root, new SourceTree(root), new MavenLauncher(maven, List.of()))
        .execute(rail);
    return new ReportFile(root, rail.name()).read().orElseThrow();
  }

  private Path install(String version) throws IOException {
    Path home = root.resolve("jdk-" + version);
    Files.createFile(Files.createDirectories(home.resolve("bin")).resolve("javac"));
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + '"');
    return home;
  }
}
