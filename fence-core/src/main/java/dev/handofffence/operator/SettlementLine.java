package dev.handofffence.operator;

import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * One operation in a provider's settlement report. It counts like a webhook without a result.
 *
 * @param reference the provider's ID of the operation, 1 to 255 printable characters
 * @param providerKey the key that was sent with the request. Without it, the line finds its job
 *     only if the reference is already stored for the job
 * @param rejectionCode the provider's reason if it has definitively rejected the operation, as in
 *     {@link Evidence#rejected}; empty if the operation was applied
 */
public record SettlementLine(
    String reference, Optional<UUID> providerKey, Optional<String> rejectionCode) {

  /**
   * Validates the values.
   *
   * @param reference the provider's ID of the operation
   * @param providerKey the provider key, if the report has it
   * @param rejectionCode the reason for a rejection
   * @throws FenceException DUR100 if the reference is invalid
   */
  public SettlementLine {
    Arguments.reference(reference);
    Objects.requireNonNull(providerKey, "providerKey");
    rejectionCode = rejectionCode.flatMap(code -> Evidence.rejected(code).rejectionCode());
  }

  /**
   * Creates the line of an operation that had its effect.
   *
   * @param reference the provider's ID of the operation
   * @return the line
   * @throws FenceException DUR100 if the reference is invalid
   */
  public static SettlementLine applied(String reference) {
    return new SettlementLine(reference, Optional.empty(), Optional.empty());
  }

  /**
   * Creates the line of an operation that the provider has definitively rejected or reversed.
   *
   * @param reference the provider's ID of the operation
   * @param code the provider's reason
   * @return the line
   * @throws FenceException DUR100 if the reference is invalid
   */
  public static SettlementLine rejected(String reference, String code) {
    return new SettlementLine(reference, Optional.empty(), Optional.of(code));
  }

  /**
   * Names the line's job.
   *
   * @param key the provider key
   * @return a copy with this key
   */
  public SettlementLine withProviderKey(UUID key) {
    return new SettlementLine(reference, Optional.of(key), rejectionCode);
  }

  /** Omits the reference and the provider key. */
  @Override
  public String toString() {
    return "SettlementLine[" + rejectionCode.orElse("applied") + "]";
  }
}
