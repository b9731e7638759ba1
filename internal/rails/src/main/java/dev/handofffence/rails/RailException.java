package dev.handofffence.rails;

/** A failed release check, with a one-line message for the user. */
final class RailException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  RailException(String message) {
    super(message);
  }
}
