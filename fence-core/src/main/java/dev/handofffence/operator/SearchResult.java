package dev.handofffence.operator;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * One part of a {@linkplain WorkOperator#search search}.
 *
 * @param jobs the matches, most recently enqueued first; may be empty even if older jobs match
 * @param next the position at which the search continues; empty if the search is complete
 */
public record SearchResult(List<WorkView> jobs, Optional<UUID> next) {

  /**
   * Creates a result with an immutable copy of the list.
   *
   * @param jobs the matches
   * @param next the position at which the search continues
   */
  public SearchResult {
    jobs = List.copyOf(jobs);
  }

  /**
   * {@return the enqueue time up to which jobs have not been searched; empty if the search is
   * complete}
   */
  public Optional<Instant> searchedBackTo() {
    // A job ID begins with 48 bits of milliseconds.
    return next.map(id -> Instant.ofEpochMilli(id.getMostSignificantBits() >>> 16));
  }
}
