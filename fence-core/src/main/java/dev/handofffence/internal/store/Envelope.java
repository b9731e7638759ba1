package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * The stored form of a value that can be encrypted. It is persisted, so it must not change.
 *
 * <p>An encrypted value consists of {@link #ENCRYPTED}, the key ID (4 bytes), the length of the tag
 * (1 byte), the tag and the ciphertext. Any other value is stored as it is, unless it starts with
 * {@link #RESERVED}, which UTF-8 never does. Such a value could be mistaken for an encrypted one,
 * so it gets the prefix {@link #ESCAPED}.
 *
 * @param tag usually empty. For a result, it is a keyed digest, so that two results can be compared
 *     without decrypting them. For a payload, it can say that the job was enqueued before
 *     encryption was turned on. An attempt of such a job may still store a plaintext result, which
 *     an encrypted store would otherwise refuse to read.
 */
@SuppressWarnings("ArrayRecordComponent") // The arrays are never modified or compared.
public record Envelope(int keyId, byte[] tag, byte[] ciphertext) {

  private static final byte[] RESERVED = {(byte) 0xFF, 'H', 'F'};
  private static final byte[] ENCRYPTED = {(byte) 0xFF, 'H', 'F', 'E'};
  private static final byte[] ESCAPED = {(byte) 0xFF, 'H', 'F', 'P'};

  /** The length of {@link #header}. */
  public static final int HEADER_BYTES = 8;

  /** Returns the prefix of all values that are encrypted with the given key. */
  public static byte[] header(int keyId) {
    return ByteBuffer.allocate(HEADER_BYTES).put(ENCRYPTED).putInt(keyId).array();
  }

  /**
   * Returns a lower bound of the number of different values, without decrypting any. Unencrypted
   * values are compared by their bytes, and encrypted ones by their tags. An encrypted value
   * without a tag is not counted. The two groups cannot be compared with each other and may hold
   * the same values, so the result is the larger of their counts, not the sum.
   */
  public static long countDistinct(List<byte[]> stored) {
    long plain =
        stored.stream()
            .filter(value -> !isEncrypted(value))
            .map(ByteBuffer::wrap)
            .distinct()
            .count();
    long tagged =
        stored.stream()
            .filter(Envelope::isEncrypted)
            .map(value -> ByteBuffer.wrap(parse(value).tag))
            .filter(ByteBuffer::hasRemaining)
            .distinct()
            .count();
    return Math.max(plain, tagged);
  }

  static boolean isEncrypted(byte[] stored) {
    return stored.length > HEADER_BYTES && startsWith(stored, ENCRYPTED);
  }

  static boolean hasTag(byte[] stored, byte[] tag) {
    return isEncrypted(stored) && Arrays.equals(parse(stored).tag, tag);
  }

  /** Splits an encrypted value. A truncated one yields a ciphertext that cannot be decrypted. */
  static Envelope parse(byte[] stored) {
    int end = Math.min(stored.length, HEADER_BYTES + 1 + Byte.toUnsignedInt(stored[HEADER_BYTES]));
    return new Envelope(
        ByteBuffer.wrap(stored).getInt(ENCRYPTED.length),
        Arrays.copyOfRange(stored, HEADER_BYTES + 1, end),
        Arrays.copyOfRange(stored, end, stored.length));
  }

  byte[] toBytes() {
    return ByteBuffer.allocate(HEADER_BYTES + 1 + tag.length + ciphertext.length)
        .put(header(keyId))
        .put((byte) tag.length)
        .put(tag)
        .put(ciphertext)
        .array();
  }

  static byte[] escape(byte[] value) {
    return startsWith(value, RESERVED)
        ? ByteBuffer.allocate(ESCAPED.length + value.length).put(ESCAPED).put(value).array()
        : value;
  }

  static byte[] unescape(byte[] stored) {
    return startsWith(stored, ESCAPED)
        ? Arrays.copyOfRange(stored, ESCAPED.length, stored.length)
        : stored;
  }

  private static boolean startsWith(byte[] value, byte[] prefix) {
    return value.length >= prefix.length
        && Arrays.equals(value, 0, prefix.length, prefix, 0, prefix.length);
  }
}
