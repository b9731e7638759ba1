package dev.handofffence.operator;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A conflict without a job: an operation that a settlement report lists as applied, but that
 * matches no job.
 *
 * @param reference the provider's ID of the operation
 * @param providerKey the provider key in the report, if any
 * @param scope the scope of the report, or empty if it covered all scopes
 * @param contracts the names of the contracts that the report covered, sorted
 * @param recordedAt when the operation was first reported, by the database clock
 */
public record ForeignOperation(
    String reference,
    Optional<UUID> providerKey,
    Optional<String> scope,
    List<String> contracts,
    Instant recordedAt) {

  /** Omits the values that may identify a customer. */
  @Override
  public String toString() {
    return "ForeignOperation[" + recordedAt + "]";
  }
}
