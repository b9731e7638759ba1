package dev.handofffence.internal.handoff;

import java.sql.SQLException;

/**
 * Clears the interrupt flag while the fence's statements run, then restores it. On a virtual
 * thread, the flag would close the socket and lose the caller's transaction.
 */
final class Uninterrupted {

  @FunctionalInterface
  interface Statements<T> {
    T send() throws SQLException;
  }

  private Uninterrupted() {}

  static <T> T send(Statements<T> statements) throws SQLException {
    boolean interrupted = Thread.interrupted();
    try {
      return statements.send();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
