package dev.handofffence.internal.store;

import java.util.Set;

/**
 * Identifies the encryption keys of a process.
 *
 * @param digest the ID, in hexadecimal, of the key with which the process computes digests, such as
 *     the fingerprints of jobs. That key never changes, so all processes of an encrypted store must
 *     have the same one. Empty if the process has no keys.
 * @param primary the ID of the key with which it encrypts
 * @param readable the IDs of the keys with which it can decrypt
 */
public record KeyIds(String digest, int primary, Set<Integer> readable) {

  static final KeyIds NONE = new KeyIds("", 0, Set.of());

  public boolean isEmpty() {
    return digest.isEmpty();
  }

  /** Whether this process can read what the other one writes in an encrypted store. */
  public boolean canRead(KeyIds writer) {
    return digest.equals(writer.digest) && readable.contains(writer.primary);
  }
}
