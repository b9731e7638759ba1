package dev.handofffence.tools;

import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The newest of the jobs that have failed since some time, with just enough of each to count them.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface RecentFailures {
  /** {@return the jobs, in no particular order} */
  List<Job> jobs();

  /** {@return whether these are all of the jobs; the search is bounded, so there may be more} */
  boolean isWhole();

  /**
   * A failed job.
   *
   * <p>Immutable, and compared by value.
   */
  @Provisional
  interface Job {
    /** {@return the contract name} */
    String contract();

    /** {@return the final code} */
    Optional<String> code();

    /** {@return when the job failed} */
    Instant failedAt();

    /** {@return false if the job was never attempted, as when it has expired in the queue} */
    boolean hasAttempt();
  }
}
