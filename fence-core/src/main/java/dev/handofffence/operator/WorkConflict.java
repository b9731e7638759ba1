package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;

/**
 * An outcome that contradicts what the store has recorded for the job (protocol section 5).
 *
 * @param work a current snapshot of the job
 * @param number identifies the conflict within the job
 * @param kind the contradiction
 * @param recordedAt when the outcome arrived, by the database clock
 * @param source who reported the outcome: {@code worker}, {@code reconciler}, {@code application}
 *     or {@code settlement}
 * @param reference the provider's ID of the operation, if it was reported
 * @param result the reported result, decoded as UTF-8; this is application data
 */
public record WorkConflict(
    WorkView work,
    int number,
    Kind kind,
    Instant recordedAt,
    String source,
    Optional<String> reference,
    Optional<String> result) {

  /** The type of contradiction. */
  public enum Kind {
    /**
     * The provider applied or accepted a request that was recorded as having no effect, or that no
     * attempt can have sent.
     */
    UNEXPECTED_EFFECT,
    /** The provider applied or accepted a second operation for the job. */
    DUPLICATE_EFFECT,
    /** The same operation was reported as both applied and rejected. */
    REJECTED_EFFECT,
    /** The effect happened, and an attempt that got no answer may have caused it a second time. */
    POSSIBLE_DUPLICATE,
    /**
     * The job succeeded, but the provider's settlement report does not list it. The conflict closes
     * by itself if another report does.
     */
    MISSING_EFFECT
  }

  /** Omits the reference and result. */
  @Override
  public String toString() {
    return "WorkConflict[" + work.workId() + " " + kind + "]";
  }
}
