package dev.handofffence.console;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;

/** Display text for states, reasons and times. */
final class Labels {

  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final int UNLIMITED_ATTEMPTS = 1_000;
  private static final int LONG_KEY = 36;

  private Labels() {}

  static Html state(WorkState state) {
    String name = lower(state);
    return pill(name, name);
  }

  static Html pill(String kind, String text) {
    return Html.of("<span class=\"state {}\">{}</span>", kind, text);
  }

  static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  static String capitalized(Enum<?> value) {
    return value.name().charAt(0) + lower(value).substring(1);
  }

  static String count(long number, String one, String many) {
    return count(number) + " " + (number == 1 ? one : many);
  }

  static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  /** Abbreviates the middle of a long key. */
  static String shortened(String key) {
    return key.length() <= LONG_KEY
        ? key
        : key.substring(0, LONG_KEY / 2) + "…" + key.substring(key.length() - LONG_KEY / 2);
  }

  static Html timestamp(Instant timestamp) {
    return Html.of("<time datetime=\"{}\">{} UTC</time>", timestamp, TIMESTAMP.format(timestamp));
  }

  /** Formats the attempt count. Omits the maximum if it is effectively unlimited. */
  static String attempts(WorkView work) {
    return work.maxAttempts() < UNLIMITED_ATTEMPTS
        ? work.attempt() + " of " + work.maxAttempts()
        : String.valueOf(work.attempt());
  }

  static String duration(Duration time) {
    if (time.toDays() > 0) {
      return time.toDays() + " d " + time.toHoursPart() + " h";
    } else if (time.toHours() > 0) {
      return time.toHours() + " h " + time.toMinutesPart() + " min";
    }
    return time.toMinutes() > 0 ? time.toMinutes() + " min" : time.toSeconds() + " s";
  }

  /** Explains the state of a job. */
  static String situation(WorkView work) {
    return switch (work.state()) {
      case READY ->
          work.attempt() == 0
              ? "Waiting for the first attempt."
              : "The last attempt did not succeed. A retry is scheduled.";
      case LEASED -> "A worker is running the job.";
      case PENDING -> "The provider accepted the request and will report the outcome later.";
      case SUSPENDED ->
          work.suspendReason().map(Labels::explanation).orElse("Waiting for an operator.");
      case SUCCEEDED -> "The effect happened.";
      case FAILED -> "The job failed without an effect.";
      case CANCELED -> "The job was canceled without an effect.";
    };
  }

  /** Describes a suspend reason, or shows any other code verbatim. */
  static Html reason(String code) {
    return Arrays.stream(SuspendReason.values())
        .filter(reason -> lower(reason).equals(code))
        .findAny()
        .map(reason -> Html.of("{}", summary(reason)))
        .orElseGet(() -> Html.of("<code>{}</code>", code));
  }

  private static String summary(SuspendReason reason) {
    return switch (reason) {
      case AMBIGUOUS_OUTCOME -> "Ambiguous outcome, no attempts left";
      case RECONCILIATION_REQUIRED -> "Ambiguous outcome, awaiting reconciliation";
      case MANUAL_RESOLUTION -> "Ambiguous outcome, manual resolution required";
      case AWAITING_OUTCOME -> "The pending outcome did not arrive in time";
      case CONTRACT_UNAVAILABLE -> "The payload could not be decoded";
      case SCOPE_DISABLED -> "The scope was disabled";
      case EPOCH_CHANGED -> "Enqueued in an earlier epoch";
    };
  }

  static String explanation(SuspendReason reason) {
    return switch (reason) {
      case AMBIGUOUS_OUTCOME ->
          "The outcome is ambiguous and no further attempt is allowed. Check the provider, then"
              + " record the outcome.";
      case RECONCILIATION_REQUIRED ->
          "The outcome is ambiguous. If no reconciler resolves it, check the provider, then"
              + " record the outcome.";
      case MANUAL_RESOLUTION ->
          "The outcome is ambiguous and must be resolved manually. Check the provider, then"
              + " record the outcome.";
      case AWAITING_OUTCOME ->
          "The pending outcome did not arrive in time. Check the provider, then record the outcome.";
      case CONTRACT_UNAVAILABLE ->
          "Decoding the payload failed ten times. Deploy a compatible version, then retry.";
      case SCOPE_DISABLED ->
          "The scope was disabled. Resolve the job if it is ambiguous; otherwise cancel it.";
      case EPOCH_CHANGED -> "The job belongs to an earlier epoch. Release it on the Store page.";
    };
  }

  static String safety(ProviderSafety safety) {
    return switch (safety) {
      case IDEMPOTENT -> "Idempotent: calls are safe to repeat";
      case PROVIDER_KEYED -> "Provider-keyed: the provider deduplicates calls";
      case RECONCILE_BEFORE_RETRY -> "Reconcile before retry";
      case MANUAL_RESOLUTION -> "Manual resolution";
    };
  }

  static String event(String event) {
    return switch (event) {
      case "enqueued" -> "Enqueued";
      case "claimed" -> "Attempt started";
      case "handed_off" -> "Handoff committed";
      case "succeeded", "applied" -> "The effect happened";
      case "no_effect" -> "Attempt finished without an effect";
      case "unresolved" -> "Attempt finished with an ambiguous outcome";
      case "suspended" -> "Suspended";
      case "failed" -> "Failed";
      case "canceled" -> "Canceled";
      case "retry" -> "Retried by an operator";
      case "reschedule" -> "Rescheduled";
      case "release" -> "Released by an operator";
      case "cancel" -> "Cancellation requested";
      case "resolve" -> "Resolved by an operator";
      case "reconcile" -> "Resolved by a reconciler";
      case "disable_scope" -> "The scope was disabled";
      case "late_outcome" -> "Late outcome, recorded but not applied";
      default -> event;
    };
  }
}
