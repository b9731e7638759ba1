package dev.handofffence.spring;

import java.io.Serial;

/** A set-up that cannot work, with the sentence that helps. */
final class SetupException extends IllegalStateException {

  @Serial private static final long serialVersionUID = 1L;

  /** The fix. */
  private final String fix;

  SetupException(String problem, String fix) {
    super(problem);
    this.fix = fix;
  }

  String fix() {
    return fix;
  }
}
