package dev.handofffence.test;

/** Ends an attempt whose process is said to have died. Its code can have no effect any more. */
final class Crash extends Error {

  private static final long serialVersionUID = 1L;

  Crash() {
    super("The process of this attempt has died, says verifyFailureModes", null, false, false);
  }
}
