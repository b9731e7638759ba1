package dev.handofffence.internal.codec;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.log.ApplicationError;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes a result that the library could not store as it was reported. The effect has already
 * happened by then, so encoding the result must not fail the job. Instead, the library stores a
 * changed result, for example with an unpaired surrogate replaced, or drops it, for example because
 * it is too large.
 *
 * @param code the code for the history of an attempt
 * @param reason sentences that name types and properties, but never a value. They need no
 *     redaction.
 */
public record ResultDefect(Class<?> type, boolean isDropped, String code, String reason) {

  private static final Logger LOG = LoggerFactory.getLogger(ResultDefect.class);

  private String description() {
    return "The result of type %s was %s: %s, %s"
        .formatted(type.getTypeName(), isDropped ? "dropped" : "changed", code, reason);
  }

  public void log(UUID workId) {
    LOG.warn("Job {}: {} {}", workId, Problem.RESULT_INVALID.code(), description());
  }

  /** Like {@link #log}, for the result of a reported outcome that matches no job. */
  public void logWithoutJob(String contract) {
    LOG.warn("Outcome for {}: {} {}", contract, Problem.RESULT_INVALID.code(), description());
  }

  public ApplicationError toError() {
    return ApplicationError.of(
        new FenceException(Problem.RESULT_INVALID, description()), Throwable::getMessage);
  }
}
