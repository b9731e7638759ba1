package dev.handofffence.operator;

import dev.handofffence.Evidence;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link SettlementLine}. */
final class DefaultSettlementLine implements SettlementLine {

  private final String reference;
  private final Optional<UUID> providerKey;
  private final Optional<String> rejectionCode;
  private final boolean isReversed;

  DefaultSettlementLine(
      String reference,
      Optional<UUID> providerKey,
      Optional<String> rejectionCode,
      boolean isReversed) {
    Arguments.reference(reference);
    this.rejectionCode = rejectionCode.flatMap(code -> Evidence.rejected(code).rejectionCode());
    this.reference = reference;
    this.providerKey = providerKey;
    this.isReversed = isReversed;
  }

  @Override
  public SettlementLine providerKey(UUID key) {
    return new DefaultSettlementLine(reference, Optional.of(key), rejectionCode, isReversed);
  }

  @Override
  public String reference() {
    return reference;
  }

  @Override
  public Optional<UUID> providerKey() {
    return providerKey;
  }

  @Override
  public Optional<String> rejectionCode() {
    return rejectionCode;
  }

  @Override
  public boolean isReversed() {
    return isReversed;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultSettlementLine that
        && reference.equals(that.reference)
        && providerKey.equals(that.providerKey)
        && rejectionCode.equals(that.rejectionCode)
        && isReversed == that.isReversed;
  }

  @Override
  public int hashCode() {
    return Objects.hash(reference, providerKey, rejectionCode, isReversed);
  }

  /** Omits the reference and the provider key. */
  @Override
  public String toString() {
    return "SettlementLine["
        + (isReversed ? "reversed: " : "")
        + rejectionCode.orElse("applied")
        + "]";
  }
}
