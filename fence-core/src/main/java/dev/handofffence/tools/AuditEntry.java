package dev.handofffence.tools;

import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * One entry of the store's history, as {@link OperatorTools#exportHistory} supplies it. It contains
 * no payload, result, description, label or exception message.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the values that may contain
 * personal data.
 */
@Provisional
public interface AuditEntry {
  /** {@return when the event occurred, by the database clock} */
  Instant recordedAt();

  /**
   * {@return the type of a job's {@link WorkHistoryEntry}, the name of a command, or one of {@code
   * epoch_activated}, {@code failover_detected}, {@code failover_acknowledged}, {@code
   * foreign_operation} and {@code foreign_operation_acknowledged}} The name of a command on a
   * pause, limit or schedule is followed by its target.
   */
  String event();

  /** {@return the scope, or empty if the event concerns the whole store} */
  Optional<String> scope();

  /** {@return the job, if the event concerns one} */
  Optional<Job> job();

  /** {@return the outcome code, the resulting state, the epoch or the kind of failover, if any} */
  Optional<String> code();

  /** {@return the provider's ID of the operation, if the event names one} */
  Optional<String> reference();

  /** {@return who caused the event, if it was a command or a report} */
  Optional<String> actor();

  /** {@return the reason for a command or suspension, if any} */
  Optional<String> reason();

  /**
   * {@return the database user that ran the command} The database supplies it, whereas the caller
   * chooses the {@link #actor}. It is empty for other events, and once retention has removed the
   * record of the command.
   */
  Optional<String> login();

  /**
   * {@return the arguments of a command as pairs of name and value, such as {@code
   * finding=ruled_out}} Payloads, results and the values of labels are omitted. It is empty after
   * an erasure.
   */
  Optional<String> arguments();

  /**
   * The job that an entry concerns.
   *
   * <p>Immutable, and compared by value. {@code toString()} omits the keys.
   */
  @Provisional
  interface Job {
    /** {@return the job ID} */
    UUID workId();

    /** {@return the contract name} */
    String contract();

    /** {@return the application's key for the job} */
    String key();

    /** {@return the idempotency key that is sent to the provider} */
    UUID providerKey();
  }
}
