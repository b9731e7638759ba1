package dev.handofffence.rails;

import java.io.IOException;

/** A step of {@code .ci/check}, which builds and tests its own copy of the project. */
interface Rail {

  /**
   * Returns the name that selects this rail on the command line, as in {@code .ci/check packed}.
   */
  String name();

  /**
   * Runs the check.
   *
   * @throws RailException if the check fails
   */
  void run(RailRun run) throws IOException;
}
