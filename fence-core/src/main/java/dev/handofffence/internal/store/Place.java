package dev.handofffence.internal.store;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Where an encrypted value belongs, such as "the payload of the job with this key". The place is
 * the associated data of the encryption, so a ciphertext cannot be decrypted anywhere else. Stored
 * ciphertexts depend on its encoding, which must not change.
 *
 * @param contract empty if the name is a job ID, which implies the contract
 * @param name identifies the job or schedule. Depending on the content, it is a job key, a provider
 *     key, a job ID or the name of a schedule.
 */
public record Place(Content content, long scopeKey, String contract, String name) {

  /** The kinds of encrypted data. */
  public enum Content {
    PAYLOAD,
    DESCRIPTION,
    RESULT,
    LABEL,
    ERROR,
    SCHEDULE_PAYLOAD,
    SCHEDULE_OPTIONS
  }

  public static Place ofPayload(long scopeKey, String contract, String key) {
    return new Place(Content.PAYLOAD, scopeKey, contract, key);
  }

  public static Place ofDescription(long scopeKey, String contract, String key) {
    return new Place(Content.DESCRIPTION, scopeKey, contract, key);
  }

  /**
   * Returns the place of a result. It names the job by its provider key, because a webhook can
   * deliver a result before the job's ID is known.
   *
   * @param providerKey null if the result has only a reference that no job has yet
   */
  public static Place ofResult(long scopeKey, String contract, @Nullable UUID providerKey) {
    return new Place(
        Content.RESULT, scopeKey, contract, providerKey == null ? "" : providerKey.toString());
  }

  public static Place ofLabel(long scopeKey, UUID workId) {
    return new Place(Content.LABEL, scopeKey, "", workId.toString());
  }

  public static Place ofError(long scopeKey, UUID workId) {
    return new Place(Content.ERROR, scopeKey, "", workId.toString());
  }

  /**
   * Returns the associated data of a ciphertext.
   *
   * @param tag what the {@link Envelope} stores unencrypted next to the ciphertext, such as a keyed
   *     digest for comparing results. It is included so that decryption fails if it was changed.
   */
  byte[] associatedData(byte[] tag) {
    return new CanonicalDigest("handoff-fence-place-1")
        .text(content.name())
        .number(scopeKey)
        .text(contract)
        .text(name)
        .bytes(tag)
        .sum();
  }

  /** Omits the name, which may identify a customer. */
  @Override
  public String toString() {
    return "Place[" + content + "]";
  }
}
