package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.CommandWarning;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The actions that an operator can apply to jobs, in display order. */
enum Action {
  RETRY("Retry now", "Retry jobs", CommandWarning.RETRY),
  RESCHEDULE("Reschedule", "Reschedule jobs", CommandWarning.RESCHEDULE),
  APPLIED("The effect happened", "The effects happened", CommandWarning.APPLIED),
  RULED_OUT("The effect did not happen", "The effects did not happen", CommandWarning.RULED_OUT),
  REJECTED("The provider rejected it", "The provider rejected them", CommandWarning.REJECTED),
  CANCEL("Cancel job", "Cancel jobs", CommandWarning.CANCEL);

  private static final int USUAL_DAYS = 62;

  private final String label;
  private final String bulkLabel;
  private final CommandWarning warning;

  Action(String label, String bulkLabel, CommandWarning warning) {
    this.label = label;
    this.bulkLabel = bulkLabel;
    this.warning = warning;
  }

  /**
   * Returns the action with this {@link #value}, or throws the exception of {@link
   * ErrorPage#unknownAction}.
   */
  static Action of(String value) {
    return Arrays.stream(values())
        .filter(action -> action.value().equals(value))
        .findAny()
        .orElseThrow(ErrorPage::unknownAction);
  }

  /**
   * Returns false if the job is purged or is an undisputed success, so that nothing is left to do.
   */
  static boolean anyMayApplyTo(WorkView work) {
    return !work.isPurged() && (work.state() != WorkState.SUCCEEDED || work.effect() != Effect.YES);
  }

  /** Returns the value that identifies this action in a form. */
  String value() {
    return name().toLowerCase(Locale.ROOT);
  }

  String label() {
    return label;
  }

  String bulkLabel() {
    return bulkLabel;
  }

  CommandResult execute(
      WorkOperator operator, WorkFilter filter, ActionInput input, AuditInfo audit) {
    return switch (this) {
      case RETRY -> operator.retry(input.withRetryOptions(filter), audit);
      case RESCHEDULE -> operator.reschedule(filter, parseTime(input.runAt()).orElseThrow(), audit);
      case APPLIED -> operator.resolve(filter, input.applied(), audit);
      case RULED_OUT -> operator.resolve(filter, Evidence.ruledOut(), audit);
      case REJECTED -> operator.resolve(filter, input.rejected(), audit);
      case CANCEL -> operator.cancel(filter, audit);
    };
  }

  /**
   * Returns what the confirmation page shows. It is always marked as dangerous, because each action
   * can affect a payment. If the action sends any jobs, the button says so.
   */
  Plan plan(String name, Preview preview, Html details, String runAt) {
    Plan plan =
        Plan.dangerous(name, warning.text(preview), details)
            .sending(preview, this == RESCHEDULE ? " at the new time" : "");
    plan = distance(runAt).map(plan::beginningWith).orElse(plan);
    return warning.headline(preview).map(plan::beginningWith).orElse(plan);
  }

  /** Points out a new start time that is so far away that it may be mistyped. */
  private Optional<String> distance(String runAt) {
    return parseTime(runAt)
        .map(time -> Duration.between(Instant.now(), time).toDays())
        .filter(days -> this == RESCHEDULE && days > USUAL_DAYS)
        .map(days ->
            "The new time is %s from now. Check the date."
                .formatted(days < 730 ? days + " days" : days / 365 + " years"));
  }

  /** Returns why the action would change nothing for a job. */
  Optional<String> pointlessFor(WorkView work) {
    if (this != RETRY || work.state() != WorkState.READY) {
      return Optional.empty();
    } else if (work.status() == DisplayStatus.BLOCKED) {
      return Optional.of(
          "The job is blocked by "
              + work.blockedBy().orElse("an earlier job")
              + (work.orderingKey().isPresent()
                  ? ", and runs when that has finished."
                  : " of its chain, and runs if that has had no effect."));
    }
    // A retry also withdraws a cancellation request, so it changes such a job even if it is due.
    return work.isDue() && work.cancelRequestedAt().isEmpty()
        ? Optional.of("The job is already due.")
        : Optional.empty();
  }

  /** Describes what the action would do to a job, given the consequence that a dry run reported. */
  String describe(WorkView work, Consequence consequence) {
    boolean isFinished = work.state().isTerminal();
    String outcome = isFinished ? "The job keeps its state." : describe(consequence);
    return switch (this) {
      case RETRY -> describe(consequence);
      case RESCHEDULE -> "Moves the next attempt to the time that you enter.";
      case APPLIED ->
          isFinished
              ? "Records the effect without calling the provider. " + outcome
              : "Marks the job as succeeded without calling the provider.";
      case RULED_OUT ->
          "Choose this only if no earlier call can still reach the provider. "
              + (consequence.isSent() ? "The job is sent again." : outcome);
      case REJECTED ->
          "Records a definitive rejection, such as a decline."
              + " With an operation ID, only that operation is ruled out.";
      case CANCEL -> {
        if (isFinished) {
          yield "Protects the job from being retried by accident. " + outcome;
        }
        yield consequence == Consequence.ENDED
            ? "Cancels the job immediately without calling the provider."
            : "Requests cancellation. The job finishes once its outcome is known.";
      }
    };
  }

  private static String describe(Consequence consequence) {
    String runsAgain = "The job runs again with the same provider key";
    return switch (consequence) {
      case RESENT_SAFELY ->
          runsAgain + ". An earlier call may have succeeded, but it is safe to repeat.";
      case SENT -> runsAgain + ", and may have its effect now.";
      case SENT_DESPITE_REJECTION -> runsAgain + ", although the provider has rejected it.";
      case SENT_DESPITE_CANCELLATION -> runsAgain + ", although it was canceled.";
      case SENT_TWICE_IF_LOST -> runsAgain + ", and has its effect twice if an attempt was lost.";
      case MARKED_AS_APPLIED -> "The job is marked as having had its effect.";
      case MARKED_AS_NOT_APPLIED -> "The job is no longer marked as having had its effect.";
      case ENDED -> "The job ends without another attempt.";
      case NOT_SENT -> "The job then waits, and is not sent.";
    };
  }

  /**
   * Renders the input for the new start time. CSS shows the input only while {@link #RESCHEDULE} is
   * selected.
   */
  static Html timeField(String value) {
    return Html.of(
        "<label class=\"run-at\">New start time (UTC)<input type=\"datetime-local\" name=\"runAt\" value=\"{}\"></label>",
        value);
  }

  /** Refuses a reschedule without a future start time. A mistyped year would send the job now. */
  void requireTime(String runAt) {
    if (this != RESCHEDULE) {
      return;
    }
    Instant time =
        parseTime(runAt)
            .orElseThrow(() ->
                Refusal.ofInput(
                    "Nothing was changed: enter the new start time in UTC, such as 2030-01-31T09:00."));
    Instant now = Instant.now();
    if (time.isBefore(now)) {
      throw Refusal.ofInput(
          "Nothing was changed: %s is in the past, and it is now %s. To send at once, choose a retry."
              .formatted(Labels.time(time), Labels.time(now)));
    }
  }

  private static Optional<Instant> parseTime(String text) {
    try {
      return Optional.of(LocalDateTime.parse(text).toInstant(ZoneOffset.UTC));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }
}
