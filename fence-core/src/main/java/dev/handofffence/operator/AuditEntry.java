package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * One entry of the store's history, as {@link WorkOperator#exportHistory} supplies it. It contains
 * no payload, result, description, label or exception message.
 *
 * @param recordedAt when the event occurred, by the database clock
 * @param event the type of a job's {@link WorkHistoryEntry}, the name of a command, or one of
 *     {@code epoch_activated}, {@code failover_detected}, {@code failover_acknowledged}, {@code
 *     foreign_operation} and {@code foreign_operation_acknowledged}. The name of a command on a
 *     pause, limit or schedule is followed by its target
 * @param scope the scope, or empty if the event concerns the whole store
 * @param job the job, if the event concerns one
 * @param code the outcome code, the resulting state, the epoch or the kind of failover, if any
 * @param reference the provider's ID of the operation, if the event names one
 * @param actor who caused the event, if it was a command or a report
 * @param reason the reason for a command or suspension, if any
 */
public record AuditEntry(
    Instant recordedAt,
    String event,
    Optional<String> scope,
    Optional<Job> job,
    Optional<String> code,
    Optional<String> reference,
    Optional<String> actor,
    Optional<String> reason) {

  /** Omits the values that may contain personal data. */
  @Override
  public String toString() {
    return "AuditEntry[" + recordedAt + "]";
  }

  /**
   * The job that an entry concerns.
   *
   * @param workId the job ID
   * @param contract the contract name
   * @param key the application's key for the job
   * @param providerKey the idempotency key that is sent to the provider
   */
  public record Job(UUID workId, String contract, String key, UUID providerKey) {

    /** Omits the keys. */
    @Override
    public String toString() {
      return "Job[" + workId + "]";
    }
  }
}
