package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Computes the SHA-256 digest of a sequence of values, each prefixed with its length. Digests are
 * persisted, so the encoding must not change.
 */
public final class CanonicalDigest {

  private final MessageDigest digest = sha256();

  /**
   * Starts a digest. {@code purpose} is a label for what the digest identifies. It is hashed first,
   * so that equal values have different digests for different purposes.
   */
  public CanonicalDigest(String purpose) {
    text(purpose);
  }

  public CanonicalDigest text(String value) {
    return bytes(value.getBytes(StandardCharsets.UTF_8));
  }

  public CanonicalDigest micros(Duration value) {
    return number(TimeUnit.MICROSECONDS.convert(value));
  }

  public CanonicalDigest number(long value) {
    return bytes(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  public CanonicalDigest bytes(byte[] value) {
    digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(value.length).array());
    digest.update(value);
    return this;
  }

  public byte[] sum() {
    return digest.digest();
  }

  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every Java platform has SHA-256", e);
    }
  }
}
