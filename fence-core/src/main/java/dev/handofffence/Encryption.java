package dev.handofffence;

import java.security.GeneralSecurityException;
import java.util.Set;

/**
 * The keys that encrypt payloads, results, descriptions and stored exceptions. Use {@link
 * TinkEncryption}, or implement this interface with another cryptographic library. Implementations
 * must be thread-safe, and should not make a network call for each value.
 *
 * <p>Pass an instance to {@link WorkQueue.Builder#encryption}. Data is encrypted once {@link
 * dev.handofffence.store.WorkStore#encrypt} has turned encryption on for the store.
 */
public interface Encryption {

  /** {@return the ID of the key that {@link #encrypt} uses} Each key must have its own ID. */
  int keyId();

  /**
   * {@return the IDs of the keys that {@link #decrypt} can use, including {@link #keyId}} Workers
   * register them, so that no process starts to encrypt with a key that a worker lacks.
   */
  Set<Integer> decryptionKeyIds();

  /**
   * Encrypts a value with an authenticated cipher, such as AES-GCM.
   *
   * @param plaintext the value
   * @param associatedData data to authenticate, but not to include in the result
   * @return the ciphertext, with everything that {@link #decrypt} needs to select its key
   * @throws GeneralSecurityException if the key is unavailable
   */
  byte[] encrypt(byte[] plaintext, byte[] associatedData) throws GeneralSecurityException;

  /**
   * Decrypts a value that was encrypted with the current key or an earlier one.
   *
   * @param ciphertext a result of {@link #encrypt}
   * @param associatedData the data that was passed to that call
   * @return the value
   * @throws GeneralSecurityException if the key is unavailable or the ciphertext was altered
   */
  byte[] decrypt(byte[] ciphertext, byte[] associatedData) throws GeneralSecurityException;

  /**
   * Computes a keyed digest, such as HMAC-SHA256. Duplicate detection and provider keys depend on
   * it, so <b>its key must never change</b>.
   *
   * @param data the input
   * @return 32 bytes, which are always the same for the same input
   * @throws GeneralSecurityException if the key is unavailable
   */
  byte[] digest(byte[] data) throws GeneralSecurityException;
}
