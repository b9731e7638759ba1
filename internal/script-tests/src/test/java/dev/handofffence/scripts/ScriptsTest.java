package dev.handofffence.scripts;

import static dev.handofffence.scripts.StubbedProject.REPOSITORY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.scripts.StubbedProject.Result;
import dev.handofffence.testing.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the scripts of {@code .ci} against a stub of Maven. No check may pass without checking. */
@Tag("slow") // needs Bash, Git, ShellCheck and unzip
@EnabledOnOs(OS.LINUX)
class ScriptsTest {

  private static StubbedProject project;

  @BeforeAll
  static void createProject(@TempDir Path folder) throws Exception {
    project = new StubbedProject(folder);
  }

  @BeforeEach
  void reset() throws Exception {
    project.reset();
  }

  @Test
  void everyScript_passesShellCheck() throws Exception {
    List<String> command = new ArrayList<>(List.of("shellcheck", "--check-sourced"));
    for (Path file : SourceFiles.in(REPOSITORY.resolve(".ci"), "")) {
      if (Files.readString(file).startsWith("#!")) {
        command.add(REPOSITORY.relativize(file).toString());
      }
    }
    assertThat(command).contains(".ci/check", ".ci/step");

    Process process =
        new ProcessBuilder(command)
            .directory(REPOSITORY.toFile())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8)).isEmpty();
    assertThat(process.waitFor()).isZero();
  }

  @Test
  void everyStep_passesWithHealthyBuilds_andTheyShareOneRelease() throws Exception {
    Result result = project.run(".ci/check " + String.join(" ", definedSteps()));

    assertThat(result.status()).as(result.output()).isZero();
    assertThat(result.output()).doesNotContain("not run").containsPattern("packed .*\\| +3 \\|");
    assertThat(project.builds()).filteredOn(build -> build.contains(" deploy ")).hasSize(2);
    assertThat(project.root.resolve("target/checks")).isDirectoryNotContaining("glob:**/run-*");
  }

  /** A release waits for the workflow nightly. */
  @Test
  void everyStepButPatroni_runsInAWorkflow() throws IOException {
    List<String> steps = new ArrayList<>(List.of("patroni"));
    steps.addAll(
        List.of(find(".github/workflows/nightly.yml", "step: \\[([^]]+)").get(0).split(",\\s+")));
    steps.addAll(find(".github/workflows/nightly.yml", "\\.ci/check ([a-z-]+)"));
    steps.addAll(find(".github/workflows/build.yml", "\\.ci/check ([a-z-]+)"));

    assertThat(steps).containsExactlyInAnyOrderElementsOf(definedSteps());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          # Step       | Faulty build  | Fault                                              | Note
          scale        |               | exit 1                                             | A build failed
          scale        |               | find . -name 'TEST-*' -delete                      | No test ran
          scale        |               | report . A '<failure/>'; report . B '<error/>'     | Tests failed in [a.A, a.B]
          scale        |               | report . A '<skipped/>'                            | Tests were skipped
          work-soak    |               | find . -name '*WorkSoak.xml' -delete               | No test ran for [WorkSoak]
          pgbouncer    |               | report fence-core WorkerWakeTest#other             | No test ran for [WorkerWakeTest#
          pgbouncer    |               | sed -i /pooler/d $server                           | A server lacks pooler
          full         | verify        | sed -i s/testcontainers/embedded/ $server          | A server lacks kind
          plans        | Dtest         | sed -i s/pinned/other/ $server                     | A server lacks image
          testcontainers | verify      | rm $server                                         | No test recorded its server
          nightly      | verify        | rm -r internal/kotlin-tests                        | No test ran in kotlin-tests
          citus        |               | rm -r modules/fence-spring-boot-starter            | No test ran in fence-spring
          analysis     | internal      | exit 1                                             | A build failed
          analysis     | postgres      | exit 0                                             | should have failed
          readme       | quickstart    | exit 1                                             | A build failed
          readme       | quickstart    | : >../output                                       | did not print
          packed       | modular=false | rm $server                                         | No test recorded its server
          packed       | verify        | sed -i s/=2min/=0/ $server                         | No lock_timeout
          packed       | compile       | exit 0                                             | should have failed
          packed       | compile       | if [[ -f src/main/java/UsesAClaim.java ]]; then : >../output; fi | did not print '/UsesAClaim
          packed       | revision=0.1.1 | exit 0                                            | should have failed
          packed       | revision=0.2.0 | exit 1                                            | A build failed
          reproducible | deploy        | sed -i "s,<url>u,<url>$TZ," $release.pom           | Two builds of the release differ
          getting-started | deploy     | exit 1                                             | The release could not be built
          """)
  void faultyBuild_failsItsStep(String step, String build, String fault, String note)
      throws Exception {
    Result result = project.run(".ci/check " + step, build == null ? "" : build, fault);

    assertThat(result.status()).as(result.output()).isOne();
    assertThat(row(result, step)).contains("| failed ", note);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          STATUS_OF_docker=1                  | full    | Needs Docker
          STATUS_OF_docker=1                  | packed  | Needs Docker
          STATUS_OF_docker=1                  | citus   | Needs Docker
          FENCE_PG_BIN=/missing               | scale   | Needs PostgreSQL
          """)
  void missingPrerequisite_skipsItsStepButNoOther(String variable, String step, String note)
      throws Exception {
    Result result = project.run(variable + " .ci/check " + step + " analysis");

    assertThat(result.status()).isOne();
    assertThat(row(result, step)).contains("| skipped ", note);
    assertThat(row(result, "analysis")).contains("| passed ");
  }

  @Test
  void substitute_isShownAndDoesNotCountForTheRealRun() throws Exception {
    for (String option : List.of("-Dfence.test.image=other", "-Dfence.test.server=embedded")) {
      assertThat(row(project.run(".ci/check full " + option), "full")).contains("passed", option);
      assertThat(project.run(".ci/check --status full " + option).status()).isZero();
      assertThat(project.run(".ci/check --status full").status()).isOne();
    }
    Result citus = project.run("FENCE_CITUS_URL=secret STATUS_OF_docker=1 .ci/check citus");
    assertThat(row(citus, "citus")).contains("passed", "FENCE_CITUS_URL").doesNotContain("secret");
  }

  @Test
  void passedStep_runsAgainOnlyOnRequestOrAfterAChange() throws Exception {
    assertThat(runs(".ci/check analysis")).isTrue();
    assertThat(runs(".ci/check analysis")).isFalse();
    assertThat(runs(".ci/check --again analysis")).isTrue();
    assertThat(runs("FENCE_TEST_SEED=2 .ci/check analysis")).isTrue();
    assertThat(runs(".ci/check analysis")).isTrue();

    Result dirty = project.run("touch new && .ci/check analysis");
    assertThat(row(dirty, "analysis")).contains("passed", "-dirty");
    Result clean = project.run("rm new && .ci/check --status analysis");
    assertThat(clean.status()).isOne();
    assertThat(row(clean, "analysis")).contains("Ran on other files");
  }

  @Test
  void runningStep_isPendingAndIsNotStartedTwice() throws Exception {
    String second = "cd '%s'; FAULT= .ci/check --again scale >target/second || true";
    project.run(".ci/check scale");

    project.run(".ci/check --again scale", "", second.formatted(project.root));

    assertThat(project.root.resolve("target/second"))
        .content()
        .contains("scale: running in another process")
        .containsPattern("scale +\\| pending");
  }

  @Test
  void skippedPostfixTest_isOnlyNoted() throws Exception {
    Result result = project.run(".ci/check scale", "", "report . PostfixTest '<skipped/>'");

    assertThat(row(result, "scale")).contains("passed", "Skipped PostfixTest");
  }

  @Test
  void buildThatHangs_failsItsStep() throws Exception {
    Result result = project.run("FENCE_STEP_LIMIT=0.5 .ci/check scale", "", "exec sleep 600");

    assertThat(result.status()).isOne();
    assertThat(row(result, "scale")).contains("failed", "time limit");
  }

  @Test
  void processThatABuildLeaves_isStopped() throws Exception {
    project.run(".ci/check scale", "", "sleep 600 & echo $! >$STUB/pid");

    assertThat(project.run("cat /proc/$(cat $STUB/pid)/cmdline").output()).doesNotContain("sleep");
  }

  @Test
  void unknownStep_isRefused() throws Exception {
    Result result = project.run(".ci/check scale ful");

    assertThat(result.status()).isEqualTo(2);
    assertThat(result.output()).contains("no step 'ful'", "packed");
    assertThat(project.builds()).isEmpty();
  }

  @Test
  void readme_runsItsTwoCommands() throws Exception {
    project.run(".ci/check readme");

    List<String> commands = find("README.md", "(?m)^mvn ([^#\n]*[^#\\s])");
    assertThat(project.builds()).hasSize(2);
    assertThat(project.builds().get(0)).endsWith("=never " + commands.get(0));
    assertThat(project.builds().get(1)).contains("=never " + commands.get(1) + " -Dfence.facts=");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          rm $release-sources.jar                              | fence-core-1.0.0-sources.jar
          touch $(dirname $release)/../../test-support.pom     | test-support.pom
          echo '<parent>' >>$release.pom                       | has a parent POM
          echo '<version>${revision}</version>' >>$release.pom | is not resolved
          sed -i /inceptionYear/d $release.pom                 | has no element inceptionYear
          sed -i s/maintainer// $release.pom                   | has an empty element
          sed -i s/git:u/git:/ $release.pom                    | has an empty element
          cp $STUB/unlicensed.jar $release-javadoc.jar         | does not contain the license
          cp $STUB/foreign.jar $release.jar                    | contains another license
          """)
  void faultyRelease_isRefused(String fault, String message) throws Exception {
    Result result = project.run(".ci/release --dry-run v1.0.0", "deploy", fault);

    assertThat(result.status()).isOne();
    assertThat(result.output()).contains(message);
    assertThat(project.root.resolve("target/release")).doesNotExist();
  }

  /** The stub's SBOM is a copy of the POM from which it was made. */
  @Test
  void sbom_isMadeFromThePublishedPom() throws Exception {
    String compare =
        "cd target/release && cmp $(find . -name 'fence-core-*0.pom' -o -name 'fence-core-*.json')";

    assertThat(project.run(".ci/release --dry-run v1.0.0 && " + compare).status()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          LiquibaseTest Local*Test       |                                         | 0 | -pl :consumer-it,:fence-postgres -am
          LiquibaseTest#up* --quick -o   | report . 'LiquibaseTest$In#upgrade'     | 0 | useIncrementalCompilation=false -o
          LiquibaseTest Misspelled       |                                         | 1 | No test class matches [Misspelled]
          LiquibaseTest#a+b              | report fence-core LiquibaseTest#a       | 1 | No test ran for [LiquibaseTest#b]
          LiquibaseTest#a                | report fence-core LiquibaseTest#ab      | 1 | No test ran for [LiquibaseTest#a]
          LiquibaseTest                  | report fence-core LiquibaseTest '<skipped/>' | 1 | No test ran for [LiquibaseTest]
          LiquibaseTest                  | exit 3                                  | 3 | mvn test
          """)
  void oneTest_passesOnlyIfEveryNameHasRun(String names, String fault, int status, String message)
      throws Exception {
    Result result = project.run("java .ci/Tests.java " + names, "", fault == null ? "" : fault);

    assertThat(result.output()).contains(message);
    assertThat(result.status()).isEqualTo(status);
  }

  @Test
  void oneTest_ignoresTheReportOfAnEarlierRun() throws Exception {
    project.run("java .ci/Tests.java LiquibaseTest");

    Result result = project.run("java .ci/Tests.java LiquibaseTest -Dtest=Other");

    assertThat(result.output()).contains("No test ran for [LiquibaseTest]");
  }

  private static boolean runs(String command) throws Exception {
    Result result = project.run(command);
    assertThat(result.status()).as(result.output()).isZero();
    return result.output().contains(": starting on ");
  }

  private static String row(Result result, String step) {
    return result
        .output()
        .lines()
        .filter(line -> line.startsWith("| " + step + " "))
        .findFirst()
        .orElse(result.output());
  }

  private static List<String> definedSteps() throws IOException {
    return find(".ci/step", "(?m)^step_([a-z-]+)\\(");
  }

  private static List<String> find(String file, String regex) throws IOException {
    String text = Files.readString(REPOSITORY.resolve(file));
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
