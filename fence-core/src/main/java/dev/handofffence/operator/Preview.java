package dev.handofffence.operator;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The jobs that a command would change, as found by a {@linkplain WorkOperator#dryRun() dry run}
 * (protocol section 7).
 *
 * @param jobs the jobs and their revisions; pass them to {@link WorkFilter#exactly} to run the
 *     command on exactly these jobs
 * @param counts the number of jobs per label. A label consists of the contract, status and code,
 *     such as {@code charge-card failed provider_503}
 * @param consequences the number of jobs by what the command means for their effect; empty for
 *     {@link WorkOperator#retryCalls}
 */
public record Preview(
    List<WorkRevision> jobs, Map<String, Long> counts, Map<Consequence, Long> consequences) {

  /**
   * Creates a preview with immutable copies of its arguments.
   *
   * @param jobs the jobs and their revisions
   * @param counts the number of jobs by label; the copy is sorted by label
   * @param consequences the number of jobs by consequence; the copy is in declaration order
   */
  public Preview {
    jobs = List.copyOf(jobs);
    counts = Collections.unmodifiableMap(new TreeMap<>(counts));
    consequences = Collections.unmodifiableMap(new TreeMap<>(consequences));
  }
}
