package dev.handofffence.rails;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The report of one execution of a rail: what was tested, in which environment, and with what
 * result. {@link ReportFile} writes it as JSON.
 *
 * @param rail the rail's name
 * @param outcome {@code PASSED} only if the rail finished and all its checks succeeded
 * @param failure the reason for a failure, or the missing prerequisite
 * @param deviations how the run differed from the one that a release requires, such as another
 *     image
 * @param started ISO-8601 start time
 * @param finished ISO-8601 finish time
 * @param command the command line that executes the rail again
 * @param seed the seed of the randomized tests
 * @param options the Maven options that were passed to every build
 * @param source the commit and checksum of the tested source tree
 * @param system the operating system, processor count, and Java and Maven versions
 * @param jdk the version of the JDK that the rail selected for its builds, if it selected one
 * @param runs the Maven commands that the rail executed, in order
 * @param artifacts the built artifacts
 * @param servers the properties of each PostgreSQL server that the tests used
 * @param tests totals of all test reports
 * @param skippedTests the classes with skipped tests
 */
record RailReport(
    String rail,
    Outcome outcome,
    @Nullable String failure,
    List<String> deviations,
    String started,
    @Nullable String finished,
    String command,
    String seed,
    List<String> options,
    SourceTree.Identity source,
    Map<String, String> system,
    @Nullable String jdk,
    List<Run> runs,
    List<Artifact> artifacts,
    List<Map<String, String>> servers,
    TestCounts tests,
    List<String> skippedTests) {

  /**
   * The rail's result. It is {@code PENDING} while the rail is running, and remains so if the
   * process is killed.
   */
  enum Outcome {
    @JsonProperty("pending")
    PENDING,
    @JsonProperty("failed")
    FAILED,
    @JsonProperty("skipped")
    SKIPPED,
    @JsonProperty("passed")
    PASSED
  }

  /** An executed command, with local paths removed. */
  record Run(String command, int exit, long seconds) {}

  /** An artifact's file name and checksum. */
  record Artifact(String file, String sha256) {}
}
