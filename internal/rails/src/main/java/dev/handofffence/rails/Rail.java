package dev.handofffence.rails;

import java.io.IOException;

/** A release check that builds and tests the project in a specific environment. */
interface Rail {

  /** Returns the name that selects this rail on the command line, as in {@code -Drail=packed}. */
  String name();

  /**
   * Runs the check.
   *
   * @throws RailException if the check fails
   */
  void run(RailRun run) throws IOException;
}
