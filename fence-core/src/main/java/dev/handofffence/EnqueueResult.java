package dev.handofffence;

import java.util.UUID;

/** The result of enqueueing a job. Immutable. */
public interface EnqueueResult {

  /** {@return the job ID; for a duplicate, the ID of the existing job} */
  UUID workId();

  /** {@return whether a job with the same scope, contract name, key and payload already existed} */
  boolean isDuplicate();

  /**
   * {@return the job's state: {@code READY} for a new job, or the current state of an existing one}
   */
  WorkState state();
}
