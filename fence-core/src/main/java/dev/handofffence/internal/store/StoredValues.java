package dev.handofffence.internal.store;

import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The stored payload and result of a job, with what is needed to decrypt them.
 *
 * @param payload null if the job is purged
 */
@SuppressWarnings("ArrayRecordComponent") // The arrays are never modified or compared.
public record StoredValues(
    StoreCipher cipher,
    long scopeKey,
    String contract,
    String key,
    UUID providerKey,
    byte @Nullable [] payload,
    byte @Nullable [] result) {

  public byte[] openPayload() {
    return cipher.open(Place.ofPayload(scopeKey, contract, key), Objects.requireNonNull(payload));
  }

  /**
   * Decrypts the result. A fully encrypted store accepts an unencrypted result only if its job is
   * older than encryption. The payload is passed along because a tag in it shows whether the job is
   * that old.
   */
  public byte[] openResult() {
    return cipher.openResult(
        Place.ofResult(scopeKey, contract, providerKey),
        Objects.requireNonNull(result),
        Place.ofPayload(scopeKey, contract, key),
        payload);
  }

  /** Omits application data. */
  @Override
  public String toString() {
    return "StoredValues[" + contract + "]";
  }
}
