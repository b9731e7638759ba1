package dev.handofffence.console;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The actions that an operator can apply to jobs, in display order. */
enum Action {
  RETRY("Retry now", "Retry jobs"),
  RESCHEDULE("Reschedule", "Reschedule jobs"),
  APPLIED("The effect happened", "The effects happened"),
  NOT_APPLIED("The effect did not happen", "The effects did not happen"),
  REJECTED("The provider rejected it", "The provider rejected them"),
  CANCEL("Cancel job", "Cancel jobs");

  private final String label;
  private final String bulkLabel;

  Action(String label, String bulkLabel) {
    this.label = label;
    this.bulkLabel = bulkLabel;
  }

  static Optional<Action> of(String value) {
    return Arrays.stream(values()).filter(action -> action.value().equals(value)).findAny();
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

  /**
   * Executes the action.
   *
   * @param result the provider's result, or null if it is unknown
   * @param runAt the new start time in UTC, such as {@code 2030-01-31T09:00}; used only by {@link
   *     #RESCHEDULE}
   */
  CommandResult execute(
      WorkOperator operator,
      WorkFilter filter,
      @Nullable String result,
      String runAt,
      AuditInfo audit) {
    return switch (this) {
      case RETRY -> operator.retry(filter, audit);
      case RESCHEDULE -> operator.reschedule(filter, parseTime(runAt).orElseThrow(), audit);
      case APPLIED -> operator.resolve(filter, Evidence.applied(result), audit);
      case NOT_APPLIED -> operator.resolve(filter, Evidence.notApplied(), audit);
      case REJECTED -> operator.resolve(filter, Evidence.rejected("rejected"), audit);
      case CANCEL -> operator.cancel(filter, audit);
    };
  }

  /** Describes what the action would do to a job. */
  String consequence(WorkView work) {
    return switch (this) {
      case RETRY -> "The job runs again with the same provider key. " + retryRisk(work);
      case RESCHEDULE -> "Moves the next attempt to the time that you enter.";
      case APPLIED -> "Marks the job as succeeded without calling the provider.";
      case NOT_APPLIED ->
          "Choose this only if no earlier call can still reach the provider. "
              + (work.providerSafety() == ProviderSafety.MANUAL_RESOLUTION
                  ? "The job then waits until you retry or cancel it."
                  : "The job is retried if it has attempts left, and fails otherwise.");
      case REJECTED -> "Marks the job as failed, for example after a decline. It is not retried.";
      case CANCEL ->
          work.ambiguous() || work.leaseExpiresAt().isPresent()
              ? "Requests cancellation. The job finishes once its outcome is known."
              : "Cancels the job immediately without calling the provider.";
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

  /** Whether this is a reschedule without a valid start time. */
  boolean lacksTime(String runAt) {
    return this == RESCHEDULE && parseTime(runAt).isEmpty();
  }

  private static Optional<Instant> parseTime(String text) {
    try {
      return Optional.of(LocalDateTime.parse(text).toInstant(ZoneOffset.UTC));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  /** Tells the operator whether a retry could repeat the job's effect. */
  private static String retryRisk(WorkView work) {
    if (work.rejected()) {
      return "The provider has rejected this request and will probably do so again.";
    } else if (!work.ambiguous()) {
      return "No earlier call has had an effect.";
    }
    return switch (work.providerSafety()) {
      case PROVIDER_KEYED ->
          "The provider deduplicates repeated calls within the idempotency window.";
      case IDEMPOTENT -> "An earlier call may have succeeded, but the effect is idempotent.";
      case RECONCILE_BEFORE_RETRY, MANUAL_RESOLUTION ->
          "An earlier call may have reached the provider.";
    };
  }
}
