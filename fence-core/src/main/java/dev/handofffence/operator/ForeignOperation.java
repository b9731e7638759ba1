package dev.handofffence.operator;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A conflict without a job: an operation that a settlement report lists as applied, but that
 * matches no job.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the values that may identify a
 * customer. Methods may be added to this interface in any release.
 */
public interface ForeignOperation {
  /** {@return the provider's ID of the operation} */
  String reference();

  /** {@return the provider key in the report, if any} */
  Optional<UUID> providerKey();

  /** {@return the scope of the report, or empty if it covered all scopes} */
  Optional<String> scope();

  /** {@return the names of the contracts that the report covered, sorted} */
  List<String> contracts();

  /** {@return when the operation was first reported, by the database clock} */
  Instant recordedAt();
}
