package dev.handofffence.operator;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The jobs that a command would change, as found by a {@linkplain WorkOperator#dryRun() dry run}
 * (protocol section 7).
 *
 * <p>Immutable, and compared by value.
 */
public final class Preview {

  private final List<WorkRevision> jobs;
  private final Map<String, Long> counts;
  private final Map<Consequence, Long> consequences;

  private Preview(
      List<WorkRevision> jobs, Map<String, Long> counts, Map<Consequence, Long> consequences) {
    this.jobs = List.copyOf(jobs);
    this.counts = Collections.unmodifiableMap(new TreeMap<>(counts));
    this.consequences = Collections.unmodifiableMap(new TreeMap<>(consequences));
  }

  /**
   * Creates a preview with immutable copies of its arguments, for {@link CommandResult#preview}.
   *
   * @param jobs the jobs and their revisions
   * @param counts the number of jobs by label; the copy is sorted by label
   * @param consequences the number of jobs by consequence; the copy is in declaration order
   * @return the preview
   */
  public static Preview of(
      List<WorkRevision> jobs, Map<String, Long> counts, Map<Consequence, Long> consequences) {
    return new Preview(jobs, counts, consequences);
  }

  /**
   * {@return the jobs and their revisions; pass them to {@link WorkFilter#exactly} to run the
   * command on exactly these jobs}
   */
  public List<WorkRevision> jobs() {
    return jobs;
  }

  /**
   * {@return the number of jobs per label} A label consists of the contract, status and code, such
   * as {@code charge-card failed provider_503}.
   */
  public Map<String, Long> counts() {
    return counts;
  }

  /**
   * {@return the number of jobs by what the command means for their effect; empty for {@link
   * WorkOperator#retryCalls}}
   */
  public Map<Consequence, Long> consequences() {
    return consequences;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Preview that
        && jobs.equals(that.jobs)
        && counts.equals(that.counts)
        && consequences.equals(that.consequences);
  }

  @Override
  public int hashCode() {
    return Objects.hash(jobs, counts, consequences);
  }

  @Override
  public String toString() {
    return "Preview[jobs=%s, counts=%s, consequences=%s]".formatted(jobs, counts, consequences);
  }
}
