package dev.handofffence.rails;

import java.io.IOException;

/** A release check that builds and tests the project in a specific environment. */
interface Rail {

  /** Returns the name on the command line. */
  String name();

  /**
   * Runs the check.
   *
   * @throws RailException if the check fails
   */
  void run(RailRun run) throws IOException;
}
