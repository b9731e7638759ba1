package dev.handofffence.operator;

import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One operation in a provider's settlement report. It counts like a webhook without a result.
 *
 * <p>Immutable, and compared by value.
 */
public final class SettlementLine {

  private final String reference;
  private final Optional<UUID> providerKey;
  private final Optional<String> rejectionCode;

  private SettlementLine(
      String reference, Optional<UUID> providerKey, Optional<String> rejectionCode) {
    Arguments.reference(reference);
    this.rejectionCode = rejectionCode.flatMap(code -> Evidence.rejected(code).rejectionCode());
    this.reference = reference;
    this.providerKey = providerKey;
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
  public SettlementLine providerKey(UUID key) {
    return new SettlementLine(reference, Optional.of(key), rejectionCode);
  }

  /** {@return the provider's ID of the operation, 1 to 255 printable characters} */
  public String reference() {
    return reference;
  }

  /**
   * {@return the key that was sent with the request} Without it, the line finds its job only if the
   * reference is already stored for the job.
   */
  public Optional<UUID> providerKey() {
    return providerKey;
  }

  /**
   * {@return the provider's reason if it has definitively rejected the operation, as in {@link
   * Evidence#rejected}; empty if the operation was applied}
   */
  public Optional<String> rejectionCode() {
    return rejectionCode;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SettlementLine that
        && reference.equals(that.reference)
        && providerKey.equals(that.providerKey)
        && rejectionCode.equals(that.rejectionCode);
  }

  @Override
  public int hashCode() {
    return Objects.hash(reference, providerKey, rejectionCode);
  }

  /** Omits the reference and the provider key. */
  @Override
  public String toString() {
    return "SettlementLine[" + rejectionCode.orElse("applied") + "]";
  }
}
