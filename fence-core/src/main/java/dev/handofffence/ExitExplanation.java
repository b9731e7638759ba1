package dev.handofffence;

/**
 * The form in which an {@link ErrorRedactor} receives the {@linkplain WorkExit#explanation(String)
 * explanation of an exit}. The library never throws it, and it has no stack trace.
 */
public final class ExitExplanation extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates an explanation.
   *
   * @param message the provider's text
   */
  public ExitExplanation(String message) {
    super(message, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
  }
}
