package dev.handofffence.store;

/** How much of the store {@link WorkStore#encrypt} has encrypted (protocol section 4). */
public enum EncryptionState {
  /** Application data is stored as plaintext, even if the application has keys. */
  OFF,

  /** New values are encrypted. Older ones may not be, so plaintext is still accepted. */
  PARTIAL,

  /** A pass over the store has found no plaintext, and plaintext is now refused. */
  FULL
}
