package dev.handofffence.test;

/**
 * Aborts an attempt to simulate a process crash. It is an {@link Error} so that an executor's
 * {@code catch (Exception e)} does not intercept it.
 */
final class Crash extends Error {

  private static final long serialVersionUID = 1L;

  Crash() {
    super("Process crash simulated by verifyFailureModes", null, false, false);
  }
}
