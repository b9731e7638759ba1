package dev.handofffence.cli;

/** Exit codes of the command. */
final class Exit {

  static final int DONE = 0;
  static final int FAILED = 1;
  static final int WRONG_USE = 2;
  static final int STORE_UNUSABLE = 3;
  static final int FOUND_SOMETHING = 4;
  static final int NOTHING_MATCHES = 5;

  private Exit() {}
}
