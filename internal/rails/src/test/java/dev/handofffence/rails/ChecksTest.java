package dev.handofffence.rails;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which steps run, and what the table says about them. */
@Tag("slow") // needs Git, which the default build does not
class ChecksTest {

  @TempDir private Path root;
  private final List<String> ran = new ArrayList<>();
  private final List<Rail> passing = List.of(step("a", () -> {}));

  @BeforeEach
  void createRepository() throws IOException {
    Files.writeString(root.resolve(".gitignore"), "target/");
    git("init");
    git("add", ".");
    commit();
  }

  @Test
  void failedAndSkippedSteps_stopNothingAndRunAgain() throws IOException {
    Rail broken =
        step(
            "broken",
            () -> {
              throw new IllegalStateException("bug");
            });
    Rail missing = step("missing", () -> Conditions.requireProgram("no-such-program", "-v"));
    List<Rail> steps = List.of(broken, missing, passing.get(0));
    checks().run(steps, false);
    Checks checks = checks();
    checks.run(steps, false);

    assertThat(ran).containsExactly("broken", "missing", "a", "broken", "missing");
    assertThat(steps).filteredOn(step -> checks.allPassed(List.of(step))).isEqualTo(passing);
    assertThat(checks.table(steps))
        .containsPattern("broken +\\| failed .*bug")
        .containsPattern("missing +\\| skipped .*no-such-program")
        .containsPattern("a +\\| passed");
  }

  @Test
  void passedStep_runsAgainOnRequestOrWithOtherOptions() throws IOException {
    checks("-Dsoak.minutes=1").run(passing, false);
    checks().run(passing, false);
    checks().run(passing, true);

    assertThat(ran).hasSize(3);
  }

  @Test
  void passOnAnotherCommit_isShownButDoesNotCount() throws IOException {
    checks().run(passing, false);
    String before = git("rev-parse", "--short=8", "HEAD");
    commit();

    assertThat(checks().table(passing)).containsPattern(before + ".*another version");
    assertThat(checks().allPassed(passing)).isFalse();
  }

  @Test
  void dirtyTree_neverCountsAsItsCommit() throws IOException {
    checks().run(passing, false);
    Path change = Files.writeString(root.resolve("new"), "text");
    checks().run(passing, false);
    checks().run(passing, false);
    Files.delete(change);

    assertThat(ran).hasSize(3);
    assertThat(checks().table(passing)).contains("-dirty");
    assertThat(checks().allPassed(passing)).isFalse();
  }

  private Checks checks(String... options) throws IOException {
    return new Checks(root, new SourceTree(root), List.of(options));
  }

  private void commit() {
    git(
        "-c",
        "user.name=Test",
        "-c",
        "user.email=test@example.org",
        "commit",
        "--no-gpg-sign",
        "--allow-empty",
        "-mTest");
  }

  private String git(String... arguments) {
    return Objects.requireNonNull(Processes.output(root, "git", arguments), "git failed");
  }

  private Rail step(String name, Runnable body) {
    return new Rail() {
      @Override
      public String name() {
        return name;
      }

      @Override
      public void run(RailRun run) {
        ran.add(name);
        body.run();
      }
    };
  }
}
