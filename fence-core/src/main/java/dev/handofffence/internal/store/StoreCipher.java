package dev.handofffence.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.handofffence.Encryption;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.validation.Arguments;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Converts application data to and from its stored form (protocol section 4). Thread-safe.
 *
 * <p>The store, not the process, decides whether data is encrypted. {@link StoreCheck} reports that
 * setting whenever it checks the store. An instance that has seen encryption on never turns it off.
 */
public final class StoreCipher {

  /** The kinds of encrypted data. The names are authenticated, so they must not change. */
  public enum Content {
    PAYLOAD,
    RESULT,
    DESCRIPTION,
    OPTIONS,
    ERROR
  }

  /** The length of a fingerprint that is not keyed. A keyed one continues with its key's ID. */
  public static final int DIGEST_BYTES = 32;

  private static final int DIGEST_KEY_ID_BYTES = 8;
  private static final byte[] EMPTY = {};

  private final @Nullable Encryption keys;
  private final byte[] ownDigestKeyId;
  private volatile ByteBuffer storedDigestKeyId = ByteBuffer.wrap(EMPTY);

  public StoreCipher(@Nullable Encryption keys) {
    this.keys = keys;
    this.ownDigestKeyId =
        keys == null
            ? EMPTY
            : Arrays.copyOf(
                digest(new CanonicalDigest("handoff-fence-digest-key-1").sum()),
                DIGEST_KEY_ID_BYTES);
  }

  /** Returns the value of {@code store.digest_key_id} for this process's keys. */
  public byte[] digestKeyId() {
    return ownDigestKeyId.clone();
  }

  void observe(byte[] digestKeyId) {
    if (digestKeyId.length > 0) {
      storedDigestKeyId = ByteBuffer.wrap(digestKeyId);
    }
  }

  private boolean isOn() {
    return storedDigestKeyId.hasRemaining();
  }

  /** Returns why this process cannot write data as the store requires. */
  public Optional<Problem> problem() {
    if (!isOn() || storedDigestKeyId.equals(ByteBuffer.wrap(ownDigestKeyId))) {
      return Optional.empty();
    }
    return Optional.of(keys == null ? Problem.ENCRYPTION_KEY_MISSING : Problem.ENCRYPTION_MISMATCH);
  }

  /** Like {@link #problem()}, but also detects that a restore has turned encryption off. */
  public Optional<Problem> problem(byte[] digestKeyId) {
    return isOn() && digestKeyId.length == 0 ? Optional.of(Problem.ENCRYPTION_MISMATCH) : problem();
  }

  /** Throws {@link #problem()}. */
  public void requireKeys() {
    Optional<Problem> problem = problem();
    if (problem.isPresent()) {
      throw new FenceException(problem.get());
    }
  }

  /** Returns the stored form of a value. Throws DUR435 or DUR436 if it cannot be encrypted. */
  public byte[] seal(Content content, byte[] value) {
    requireKeys();
    return isOn() ? encrypt(content, EMPTY, value) : Envelope.escape(value);
  }

  /**
   * Returns the stored form of an attempt's result, which can be compared with those of the job's
   * other attempts. A process without keys gets here only if the attempt started before encryption
   * was turned on. It stores the result unencrypted, because it would otherwise be lost.
   */
  public byte[] sealResult(UUID providerKey, byte[] result) {
    if (!isOn() || problem().isPresent()) {
      return Envelope.escape(result);
    }
    byte[] tag =
        digest(
            new CanonicalDigest("handoff-fence-result-1")
                .text(providerKey.toString())
                .bytes(result)
                .sum());
    return encrypt(Content.RESULT, Arrays.copyOf(tag, DIGEST_BYTES / 2), result);
  }

  /** Returns the stored form of an error text, or of an explanation if it cannot be encrypted. */
  public byte[] sealError(String text) {
    try {
      return seal(Content.ERROR, text.getBytes(UTF_8));
    } catch (FenceException e) {
      return ("Not stored: " + e.getMessage()).getBytes(UTF_8);
    }
  }

  /** Returns the value of a stored form. Throws DUR435 if it cannot be decrypted. */
  public byte[] open(Content content, byte[] stored) {
    if (!Envelope.isEncrypted(stored)) {
      return Envelope.unescape(stored);
    }
    Envelope envelope = Envelope.parse(stored);
    String detail =
        "cannot decrypt a value with the key ID " + Integer.toUnsignedString(envelope.keyId());
    if (keys == null) {
      throw new FenceException(Problem.ENCRYPTION_KEY_MISSING, detail);
    }
    try {
      return keys.decrypt(envelope.ciphertext(), content.name().getBytes(UTF_8));
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new FenceException(Problem.ENCRYPTION_KEY_MISSING, detail, e);
    }
  }

  /** Returns a stored value as text for an operator, who can act on a job without its keys. */
  public String display(Content content, byte[] stored) {
    try {
      return new String(open(content, stored), UTF_8);
    } catch (FenceException e) {
      return "(encrypted; " + e.problem().code() + ")";
    }
  }

  /** Encrypts a stored value with the current key. */
  public byte[] reseal(Content content, byte[] stored) {
    byte[] tag = Envelope.isEncrypted(stored) ? Envelope.parse(stored).tag() : EMPTY;
    return encrypt(content, tag, open(content, stored));
  }

  /** Returns the stored form of a digest of application data. It is keyed if encryption is on. */
  public byte[] sealDigest(byte[] digest) {
    requireKeys();
    return isOn() ? keyed(digest) : digest;
  }

  /** Returns whether a stored digest, keyed or not, is that of the given one. */
  public boolean matches(byte[] stored, byte[] digest) {
    if (stored.length <= DIGEST_BYTES) {
      return MessageDigest.isEqual(stored, digest);
    } else if (!Arrays.equals(
        stored, DIGEST_BYTES, stored.length, ownDigestKeyId, 0, ownDigestKeyId.length)) {
      throw new FenceException(
          keys == null ? Problem.ENCRYPTION_KEY_MISSING : Problem.ENCRYPTION_MISMATCH);
    }
    observe(ownDigestKeyId); // only an encrypted store has keyed digests
    return MessageDigest.isEqual(stored, keyed(digest));
  }

  private byte[] keyed(byte[] digest) {
    return ByteBuffer.allocate(DIGEST_BYTES + DIGEST_KEY_ID_BYTES)
        .put(digest(digest))
        .put(ownDigestKeyId)
        .array();
  }

  private byte[] encrypt(Content content, byte[] tag, byte[] value) {
    Encryption encryption = Objects.requireNonNull(keys);
    try {
      byte[] ciphertext = encryption.encrypt(value, content.name().getBytes(UTF_8));
      return new Envelope(encryption.keyId(), tag, ciphertext).toBytes();
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new FenceException(Problem.ENCRYPTION_KEY_MISSING, "encrypt() failed", e);
    }
  }

  private byte[] digest(byte[] data) {
    Encryption encryption = Objects.requireNonNull(keys);
    byte[] digest;
    try {
      digest = encryption.digest(data);
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new FenceException(Problem.ENCRYPTION_KEY_MISSING, "digest() failed", e);
    }
    Arguments.between(
        "the length of Encryption.digest()", digest.length, DIGEST_BYTES, DIGEST_BYTES);
    return digest;
  }
}
