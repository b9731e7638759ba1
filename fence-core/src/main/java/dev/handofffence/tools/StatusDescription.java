package dev.handofffence.tools;

import dev.handofffence.Provisional;
import dev.handofffence.operator.FlowAdmin;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.Optional;

/**
 * Why a job has its {@linkplain WorkView#status() status}, and how long it waits.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public sealed interface StatusDescription permits DefaultStatusDescription {

  /**
   * Describes the status of a job. If the job waits for both its due time and flow control, the
   * longer wait is reported.
   *
   * @param job the job
   * @param flow the result of {@link FlowAdmin#waiting} for the job
   * @return the description
   */
  static StatusDescription of(WorkView job, Optional<FlowWait> flow) {
    return DefaultStatusDescription.of(job, flow);
  }

  /**
   * Describes a flow control wait.
   *
   * @param wait the wait of a job or provider
   * @return the description
   */
  static StatusDescription of(FlowWait wait) {
    return DefaultStatusDescription.of(wait);
  }

  /** {@return an English phrase for display; the wording may change in any release} */
  String text();

  /**
   * {@return when the wait ends, by the database clock; empty if the job is not waiting or the end
   * is unknown}
   */
  Optional<Instant> until();
}
