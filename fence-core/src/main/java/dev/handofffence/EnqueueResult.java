package dev.handofffence;

import java.util.UUID;

/** Result of an acceptance. */
public interface EnqueueResult {

  /** Returns the id of the Work; of a duplicate that of the first request. */
  UUID workId();

  /** Returns whether the same was accepted before. */
  boolean isDuplicate();

  /** Returns the state of the Work: a duplicate may have succeeded, failed or been canceled. */
  WorkState state();
}
