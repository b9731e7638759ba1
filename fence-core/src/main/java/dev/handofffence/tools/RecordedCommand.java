package dev.handofffence.tools;

import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The audit record of one change that a command has made. It commits with that change, and lasts
 * until retention removes it.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the kind and the arguments.
 */
@Provisional
public interface RecordedCommand {

  /** {@return the name of the command, as in {@link AuditEntry#event}} */
  String kind();

  /** {@return when the change was made, by the database clock} */
  Instant recordedAt();

  /** {@return the job that was changed; empty for any other change} */
  Optional<UUID> workId();

  /** {@return the arguments, as in {@link AuditEntry#arguments}} */
  String arguments();
}
