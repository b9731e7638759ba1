package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.tools.RecordedCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A submitted form that changes something. {@link ConfirmationPage} first asks for its preview, and
 * executes it only when the user has confirmed that preview.
 */
interface Submission {

  /** Identifies what the form acts on. Its CSRF token is valid only for this subject. */
  String subject();

  /** Returns the path and query of the page that has the form, and that shows its result. */
  String back();

  /** Makes a dry run. Throws a {@link Refusal} if there is nothing to confirm. */
  Plan preview();

  /**
   * Runs the command with {@link PageContext#audit}.
   *
   * @return the number of jobs or conflicts that were refused, by reason
   */
  Map<Problem, Long> execute();

  /** Says what the changes of this form amount to. There can be none. */
  Result result(List<RecordedCommand> changes, Map<Problem, Long> refused);

  /**
   * Whether earlier submissions of this form have left nothing to do.
   *
   * @param total the number of changes that the preview has announced
   */
  default boolean isFinished(List<RecordedCommand> changes, long total) {
    return changes.size() >= total;
  }

  /** Shows the form again with the user's input, if it has any that is worth keeping. */
  default Optional<ConsoleResponse> formAgain(int status, Html message) {
    return Optional.empty();
  }
}
