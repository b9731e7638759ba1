package dev.handofffence.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.handofffence.Encryption;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.store.Place.Content;
import dev.handofffence.internal.validation.Arguments;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts application data to and from its stored form (protocol section 4). Thread-safe.
 *
 * <p>To <em>seal</em> a value is to convert it to its stored form, and to <em>open</em> it is to
 * convert it back. A ciphertext is tied to its {@link Place}, such as the payload of one job, and
 * cannot be decrypted anywhere else. Its {@link Envelope} can also carry a <em>tag</em>, which is
 * authenticated but not encrypted.
 *
 * <p>The store, not the process, decides whether data is encrypted. {@link StoreCheck} reports that
 * setting whenever it checks the store. A failover or restore can bring back a store from before
 * encryption was turned on. An instance that has seen encryption on keeps encrypting even then.
 */
public final class StoreCipher {

  /**
   * The length of a plain fingerprint. In an encrypted store, a fingerprint is a keyed digest of
   * this length, followed by the ID of its key.
   */
  public static final int DIGEST_BYTES = 32;

  private static final int DIGEST_KEY_ID_BYTES = 8;
  private static final byte[] EMPTY = {};

  /** The tag of a payload that was stored before encryption was turned on. */
  private static final byte[] OLDER_THAN_ENCRYPTION = {1};

  /** Null if this process has no keys, which does not mean that the store is unencrypted. */
  private final @Nullable Encryption keys;

  /** Identifies the key with which this process computes digests; empty if it has no keys. */
  private final byte[] ownDigestKeyId;

  /** Identifies the digest key that the store requires; empty until encryption is seen to be on. */
  private volatile ByteBuffer storedDigestKeyId = ByteBuffer.wrap(EMPTY);

  /** Whether the store was fully encrypted at its last check. */
  private volatile boolean refusesPlaintext;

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

  /** Returns the IDs of this process's keys, which other processes compare with theirs. */
  public KeyIds keyIds() {
    return keys == null
        ? KeyIds.NONE
        : new KeyIds(
            HexFormat.of().formatHex(ownDigestKeyId),
            keys.keyId(),
            Set.copyOf(keys.decryptionKeyIds()));
  }

  void observe(StoreRecord store) {
    observe(store.getDigestKeyId());
    refusesPlaintext = store.getFullyEncrypted();
  }

  private void observe(byte[] digestKeyId) {
    if (digestKeyId.length > 0) {
      storedDigestKeyId = ByteBuffer.wrap(digestKeyId);
    }
  }

  /** Whether the store was encrypted at its last check. */
  public boolean isOn() {
    return storedDigestKeyId.hasRemaining();
  }

  public boolean hasKeys() {
    return keys != null;
  }

  /** Returns why this process cannot write data as the store requires. */
  public Optional<Problem> problem() {
    if (!isOn() || storedDigestKeyId.equals(ByteBuffer.wrap(ownDigestKeyId))) {
      return Optional.empty();
    }
    return Optional.of(keys == null ? Problem.ENCRYPTION_KEY_MISSING : Problem.ENCRYPTION_MISMATCH);
  }

  /**
   * Like {@link #problem()}, but also detects that a restore has turned encryption off.
   *
   * @param digestKeyId the value of {@code store.digest_key_id} that was just read, which is empty
   *     in an unencrypted store
   */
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

  /**
   * Returns the stored form of a value. Throws {@code ENCRYPTION_KEY_MISSING} or {@code
   * ENCRYPTION_MISMATCH} if it cannot be encrypted.
   */
  public byte[] seal(Place place, byte[] value) {
    requireKeys();
    return isOn() ? encrypt(place, EMPTY, value) : Envelope.escape(value);
  }

  /**
   * Returns the stored form of an attempt's result. If two attempts succeed without a reference,
   * different results reveal that the effect has happened twice. Equal results can have different
   * ciphertexts, so an encrypted result gets a keyed digest as its tag, by which results are
   * compared without being decrypted.
   *
   * <p>If encryption is turned on while an attempt is running, its worker may lack the right keys.
   * The result is then stored unencrypted, because it would otherwise be lost.
   */
  public byte[] sealResult(Place place, byte[] result) {
    if (!isOn() || problem().isPresent()) {
      return Envelope.escape(result);
    }
    byte[] tag =
        digest(
            new CanonicalDigest("handoff-fence-result-1").text(place.name()).bytes(result).sum());
    return encrypt(place, Arrays.copyOf(tag, DIGEST_BYTES / 2), result);
  }

  /** Returns the stored form of an error text, or of an explanation if it cannot be encrypted. */
  public byte[] sealError(Place place, String text) {
    try {
      return seal(place, text.getBytes(UTF_8));
    } catch (FenceException e) {
      return ("Not stored: " + e.getMessage()).getBytes(UTF_8);
    }
  }

  /**
   * Returns the value of a stored form.
   *
   * @throws FenceException {@code ENCRYPTION_KEY_MISSING} if it cannot be decrypted at this place,
   *     or is plaintext in a fully encrypted store
   */
  public byte[] open(Place place, byte[] stored) {
    if (refusesPlaintext && !Envelope.isEncrypted(stored)) {
      throw new FenceException(
          Problem.ENCRYPTION_KEY_MISSING,
          "a value is not encrypted, so the library did not write it");
    }
    return openAny(place, stored);
  }

  /**
   * Like {@link #open}, for a job's result. An attempt that began before encryption was turned on
   * can store plaintext at any later time, so a job that is that old may have such a result.
   *
   * @param payload the job's stored payload, or null if it is purged
   */
  public byte[] openResult(
      Place place, byte[] stored, Place payloadPlace, byte @Nullable [] payload) {
    if (refusesPlaintext
        && !Envelope.isEncrypted(stored)
        && payload != null
        && Envelope.hasTag(payload, OLDER_THAN_ENCRYPTION)) {
      // Anybody who can write to the table could have added the tag. Decrypting the payload fails
      // unless the tag is genuine.
      open(payloadPlace, payload);
      return Envelope.unescape(stored);
    }
    return open(place, stored);
  }

  /**
   * Like {@link #open}, but always accepts plaintext, which somebody without the keys could have
   * written. Use it only for values that are merely displayed or encrypted again.
   */
  public byte[] openAny(Place place, byte[] stored) {
    if (!Envelope.isEncrypted(stored)) {
      return Envelope.unescape(stored);
    }
    try {
      return decrypt(place, Envelope.parse(stored));
    } catch (FenceException e) {
      if (place.content() != Content.RESULT) {
        throw e;
      }
      // A result's place normally includes the job's provider key. But a webhook can report a
      // result with only a reference, before any job has that reference. The provider key was then
      // unknown when the result was encrypted, so try the place without it.
      return decrypt(
          Place.ofResult(place.scopeKey(), place.contract(), null), Envelope.parse(stored));
    }
  }

  private byte[] decrypt(Place place, Envelope envelope) {
    String detail =
        "cannot decrypt a value with the key ID " + Integer.toUnsignedString(envelope.keyId());
    if (keys == null) {
      throw new FenceException(Problem.ENCRYPTION_KEY_MISSING, detail);
    }
    try {
      return keys.decrypt(envelope.ciphertext(), place.associatedData(envelope.tag()));
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new FenceException(Problem.ENCRYPTION_KEY_MISSING, detail, e);
    }
  }

  /** Returns a stored value as text for an operator, who can act on a job without its keys. */
  public String display(Place place, byte[] stored) {
    try {
      return new String(openAny(place, stored), UTF_8);
    } catch (FenceException e) {
      return "(encrypted; " + e.problem().code() + ")";
    }
  }

  /**
   * Encrypts the value of a stored form with the current key, and keeps its tag. A payload that was
   * not encrypted before gets the tag for which {@link #openResult} looks.
   */
  public byte[] reseal(Place place, byte[] stored, byte[] value) {
    if (Envelope.isEncrypted(stored)) {
      return encrypt(place, Envelope.parse(stored).tag(), value);
    }
    return encrypt(
        place, place.content() == Content.PAYLOAD ? OLDER_THAN_ENCRYPTION : EMPTY, value);
  }

  /**
   * Returns the form of a label's value that searches compare: a keyed digest if encryption is on.
   */
  public String searchable(String value) {
    requireKeys();
    return isOn()
        ? HexFormat.of()
            .formatHex(digest(new CanonicalDigest("handoff-fence-label-1").text(value).sum()))
        : value;
  }

  /** Whether encryption is on, but the store may still have values from before. */
  public boolean isPartlyEncrypted() {
    return isOn() && !refusesPlaintext;
  }

  /** Returns the stored form of a digest of application data. It is keyed if encryption is on. */
  public byte[] sealDigest(byte[] digest) {
    requireKeys();
    return isOn() ? keyed(digest) : digest;
  }

  /**
   * Returns whether {@code stored} is a stored form of the plain {@code digest}. A digest that was
   * stored before encryption was turned on can still be plain, so both forms are accepted.
   *
   * @throws FenceException if {@code stored} is keyed, and this process does not have its key
   */
  public boolean matches(byte[] stored, byte[] digest) {
    if (stored.length <= DIGEST_BYTES) {
      return MessageDigest.isEqual(stored, digest);
    } else if (!Arrays.equals(
        stored, DIGEST_BYTES, stored.length, ownDigestKeyId, 0, ownDigestKeyId.length)) {
      throw new FenceException(
          keys == null ? Problem.ENCRYPTION_KEY_MISSING : Problem.ENCRYPTION_MISMATCH);
    }
    // The stored digest is keyed, so the store must be encrypted by now.
    observe(ownDigestKeyId);
    return MessageDigest.isEqual(stored, keyed(digest));
  }

  private byte[] keyed(byte[] digest) {
    return ByteBuffer.allocate(DIGEST_BYTES + DIGEST_KEY_ID_BYTES)
        .put(digest(digest))
        .put(ownDigestKeyId)
        .array();
  }

  private byte[] encrypt(Place place, byte[] tag, byte[] value) {
    Encryption encryption = Objects.requireNonNull(keys);
    try {
      byte[] ciphertext = encryption.encrypt(value, place.associatedData(tag));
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
