package dev.handofffence.operator;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Preview}. */
final class DefaultPreview implements Preview {

  private final List<WorkRevision> jobs;
  private final Map<String, Long> counts;
  private final Map<Consequence, Long> consequences;

  DefaultPreview(
      List<WorkRevision> jobs, Map<String, Long> counts, Map<Consequence, Long> consequences) {
    this.jobs = List.copyOf(jobs);
    this.counts = Collections.unmodifiableMap(new TreeMap<>(counts));
    this.consequences = Collections.unmodifiableMap(new TreeMap<>(consequences));
  }

  @Override
  public List<WorkRevision> jobs() {
    return jobs;
  }

  @Override
  public Map<String, Long> counts() {
    return counts;
  }

  @Override
  public Map<Consequence, Long> consequences() {
    return consequences;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultPreview that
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
