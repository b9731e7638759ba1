package dev.handofffence.rails;

/** Reports that this machine cannot run a step, which is therefore skipped. */
final class MissingPrerequisiteException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  MissingPrerequisiteException(String prerequisite) {
    super("needs " + prerequisite);
  }
}
