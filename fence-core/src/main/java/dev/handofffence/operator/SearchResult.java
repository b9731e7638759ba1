package dev.handofffence.operator;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * One page of a {@linkplain WorkOperator#search search}.
 *
 * <p>Immutable, and compared by value.
 */
public interface SearchResult {
  /** {@return the matches, most recently enqueued first; may be empty even if older jobs match} */
  List<WorkView> jobs();

  /** {@return the position at which the search continues; empty if the search is complete} */
  Optional<UUID> next();

  /**
   * {@return the enqueue time that the search has reached; empty if the search is complete} Older
   * jobs have not been searched yet.
   */
  default Optional<Instant> searchedBackTo() {
    // A job ID begins with 48 bits of milliseconds.
    return next().map(id -> Instant.ofEpochMilli(id.getMostSignificantBits() >>> 16));
  }
}
