package dev.handofffence.spring;

import java.io.Serial;

/** A configuration error with a suggested fix. */
final class SetupException extends IllegalStateException {

  @Serial private static final long serialVersionUID = 1L;

  /** The suggested fix. */
  private final String fix;

  SetupException(String problem, String fix) {
    super(problem);
    this.fix = fix;
  }

  String fix() {
    return fix;
  }
}
