package dev.handofffence.internal.store;

/**
 * Detects duplicate requests. Contract policies are excluded, so that a duplicate is still
 * recognized after a policy change. Fingerprints are persisted, so the encoding must not change.
 */
public final class Fingerprint {

  private Fingerprint() {}

  /** Returns the fingerprint of a contract name and an encoded payload. */
  public static byte[] of(String contract, byte[] payload) {
    return new CanonicalDigest("handoff-fence-request-1").text(contract).bytes(payload).sum();
  }
}
