package dev.handofffence.cli;

/** The exit codes of the CLI. The help text in {@link Fence} describes each one. */
final class ExitCode {

  static final int OK = 0;
  static final int FAILED = 1;
  static final int USAGE = 2;
  static final int STORE_UNUSABLE = 3;
  static final int PROBLEMS_FOUND = 4;
  static final int NO_MATCH = 5;

  private ExitCode() {}
}
