package dev.handofffence.console;

/**
 * A submitted form that changes something. {@link ConfirmationPage} first asks for its preview, and
 * executes it only when the user has confirmed that preview.
 */
interface Submission {

  /** Identifies what the form acts on. Its CSRF token is valid only for this subject. */
  String subject();

  /** Makes a dry run, and responds with {@link ConfirmationPage#offer} or with a refusal. */
  ConsoleResponse preview(ConfirmationPage page);

  ConsoleResponse execute();
}
