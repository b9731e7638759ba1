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
 * @param outcome passed only if the run finished and met every condition
 * @param failure the reason for a failure
 * @param started ISO-8601 start time
 * @param finished ISO-8601 finish time
 * @param command the command that repeats the run
 * @param source the commit and checksum of the tested source tree
 * @param system machine and tool versions
 * @param runs executed commands, in order
 * @param artifacts the built artifacts
 * @param servers the servers used by tests
 * @param tests totals of all test reports
 */
record RailReport(
    String rail,
    Outcome outcome,
    @Nullable String failure,
    String started,
    @Nullable String finished,
    String command,
    SourceTree.Identity source,
    Map<String, String> system,
    List<Run> runs,
    List<Artifact> artifacts,
    List<Map<String, String>> servers,
    TestCounts tests) {

  /** The result of a run. An interrupted run stays pending. */
  enum Outcome {
    @JsonProperty("pending")
    PENDING,
    @JsonProperty("failed")
    FAILED,
    @JsonProperty("passed")
    PASSED
  }

  /** An executed command, with local paths removed. */
  record Run(String command, int exit, long seconds) {}

  /** An artifact's file name and checksum. */
  record Artifact(String file, String sha256) {}
}
