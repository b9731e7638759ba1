package dev.handofffence.test.soak;

import dev.handofffence.Encryption;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A stand-in for encryption whose ciphertexts can only be read with the right key and associated
 * data.
 *
 * @param keyId the newest key that a process has. It has all earlier keys too.
 */
record Keys(int keyId) implements Encryption {

  private static final int HEADER_BYTES = 1 + Integer.BYTES;

  /**
   * Claims every key, so that the library lets an outdated worker meet data that it cannot read.
   */
  @Override
  public Set<Integer> decryptionKeyIds() {
    return IntStream.rangeClosed(1, Byte.MAX_VALUE).boxed().collect(Collectors.toSet());
  }

  @Override
  public byte[] encrypt(byte[] plaintext, byte[] associatedData) {
    return ByteBuffer.allocate(HEADER_BYTES + plaintext.length)
        .put((byte) keyId)
        .putInt(Arrays.hashCode(associatedData))
        .put(plaintext)
        .array();
  }

  @Override
  public byte[] decrypt(byte[] ciphertext, byte[] associatedData) throws GeneralSecurityException {
    if (ciphertext[0] > keyId) {
      throw new GeneralSecurityException("unknown key");
    } else if (ByteBuffer.wrap(ciphertext).getInt(1) != Arrays.hashCode(associatedData)) {
      throw new GeneralSecurityException("other associated data");
    }
    return Arrays.copyOfRange(ciphertext, HEADER_BYTES, ciphertext.length);
  }

  @Override
  public byte[] digest(byte[] data) throws GeneralSecurityException {
    return MessageDigest.getInstance("SHA-256").digest(data);
  }
}
