package dev.handofffence.internal.store;

/**
 * Fingerprint of a request, without the policies of its contract: a repetition after a change of
 * policies is still a repetition. Stored for good, so the encoding never changes.
 */
public final class Fingerprint {

  private Fingerprint() {}

  /** Returns the fingerprint of a payload as it is stored, for a contract of this name. */
  public static byte[] of(String contract, byte[] payload) {
    return new CanonicalDigest("handoff-fence-request-1").text(contract).bytes(payload).sum();
  }
}
