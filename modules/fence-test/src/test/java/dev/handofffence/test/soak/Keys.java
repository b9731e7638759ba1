package dev.handofffence.test.soak;

import dev.handofffence.Encryption;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * A stand-in for encryption whose ciphertexts can only be read with the right key.
 *
 * @param keyId the newest key that a process has. It has all earlier keys too.
 */
record Keys(int keyId) implements Encryption {

  @Override
  public byte[] encrypt(byte[] plaintext, byte[] associatedData) {
    byte[] ciphertext = Arrays.copyOf(plaintext, plaintext.length + 1);
    ciphertext[plaintext.length] = (byte) keyId;
    return ciphertext;
  }

  @Override
  public byte[] decrypt(byte[] ciphertext, byte[] associatedData) throws GeneralSecurityException {
    if (ciphertext[ciphertext.length - 1] > keyId) {
      throw new GeneralSecurityException("unknown key");
    }
    return Arrays.copyOf(ciphertext, ciphertext.length - 1);
  }

  @Override
  public byte[] digest(byte[] data) throws GeneralSecurityException {
    return MessageDigest.getInstance("SHA-256").digest(data);
  }
}
