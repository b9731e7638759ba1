package dev.handofffence.cli;

/** Process exit codes. */
final class Exit {

  static final int OK = 0;
  static final int FAILED = 1;
  static final int USAGE = 2;
  static final int STORE_UNUSABLE = 3;
  static final int PROBLEMS_FOUND = 4;
  static final int NO_MATCH = 5;

  private Exit() {}
}
