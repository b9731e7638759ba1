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

/** States, reasons and times in words. */
final class Labels {

  private static final DateTimeFormatter MOMENT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final int MANY = 1_000;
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

  /** Returns a count with its noun. */
  static String count(long number, String one, String many) {
    return count(number) + " " + (number == 1 ? one : many);
  }

  static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  /** Returns a key for a line of a table: what is in the middle of a long one is left out. */
  static String shortened(String key) {
    return key.length() <= LONG_KEY
        ? key
        : key.substring(0, LONG_KEY / 2) + "…" + key.substring(key.length() - LONG_KEY / 2);
  }

  static Html moment(Instant moment) {
    return Html.of("<time datetime=\"{}\">{} UTC</time>", moment, MOMENT.format(moment));
  }

  /** Returns how many attempts there were; most contracts bound their time and not their number. */
  static String attempts(WorkView work) {
    return work.maxAttempts() < MANY
        ? work.attempt() + " of " + work.maxAttempts()
        : String.valueOf(work.attempt());
  }

  static String length(Duration time) {
    if (time.toDays() > 0) {
      return time.toDays() + " d " + time.toHoursPart() + " h";
    } else if (time.toHours() > 0) {
      return time.toHours() + " h " + time.toMinutesPart() + " min";
    }
    return time.toMinutes() > 0 ? time.toMinutes() + " min" : time.toSeconds() + " s";
  }

  /** Says why a Work is where it is, and what has to happen. */
  static String situation(WorkView work) {
    return switch (work.state()) {
      case READY ->
          work.attempt() == 0
              ? "It waits for its first attempt."
              : "An attempt did not succeed. The next one comes by itself.";
      case LEASED -> "A worker is running it.";
      case SUSPENDED ->
          work.suspendReason().map(Labels::explanation).orElse("It waits for a decision.");
      case SUCCEEDED -> "The effect happened.";
      case FAILED -> "It gave up. Nothing was done at the provider.";
      case CANCELED -> "It was cancelled. Nothing was done at the provider.";
    };
  }

  /** Says in short why a Work waits or has ended: the reason in words, a code as it is. */
  static Html why(String code) {
    return Arrays.stream(SuspendReason.values())
        .filter(reason -> lower(reason).equals(code))
        .findAny()
        .map(reason -> Html.of("{}", summary(reason)))
        .orElseGet(() -> Html.of("<code>{}</code>", code));
  }

  private static String summary(SuspendReason reason) {
    return switch (reason) {
      case AMBIGUOUS_OUTCOME -> "The provider's answer is missing, and no attempt is left";
      case RECONCILIATION_REQUIRED ->
          "The provider's answer is missing, the application asks for it";
      case MANUAL_RESOLUTION -> "The provider's answer is missing, a person has to look";
      case CONTRACT_UNAVAILABLE -> "No worker could read the payload";
      case SCOPE_DISABLED -> "The scope was disabled";
      case EPOCH_CHANGED -> "Accepted before the epoch changed";
    };
  }

  static String explanation(SuspendReason reason) {
    return switch (reason) {
      case AMBIGUOUS_OUTCOME ->
          "A call was made and its answer is missing, and no further attempt is allowed. Look at the"
              + " provider, then say what you have seen.";
      case RECONCILIATION_REQUIRED ->
          "A call was made and its answer is missing. The application asks the provider; if that does"
              + " not help, look there and say what you have seen.";
      case MANUAL_RESOLUTION ->
          "A call was made and its answer is missing. Only a person can find out what happened: look"
              + " at the provider, then say what you have seen.";
      case CONTRACT_UNAVAILABLE ->
          "Ten times in a row a worker could not read the payload. Deploy a version that can, then run"
              + " it.";
      case SCOPE_DISABLED ->
          "Its scope was disabled. Settle what is in doubt, and cancel the rest.";
      case EPOCH_CHANGED ->
          "It was accepted before the last change of the epoch. Release it on the page Store.";
    };
  }

  static String safety(ProviderSafety safety) {
    return switch (safety) {
      case IDEMPOTENT -> "a second call does no harm";
      case PROVIDER_KEYED -> "the provider knows the key and does nothing twice";
      case RECONCILE_BEFORE_RETRY -> "the provider is asked before a second call";
      case MANUAL_RESOLUTION -> "only a person can say whether a call arrived";
    };
  }

  /** Says what an entry of the history means. */
  static String event(String event) {
    return switch (event) {
      case "enqueued" -> "Accepted";
      case "claimed" -> "An attempt began and may call the provider";
      case "succeeded", "applied" -> "The effect happened";
      case "no_effect" -> "The attempt ended without an effect";
      case "unresolved" -> "The attempt ended; whether it had an effect is not known";
      case "suspended" -> "Suspended";
      case "failed" -> "Failed";
      case "canceled" -> "Cancelled";
      case "retry" -> "Run again by decision";
      case "release" -> "Released by decision";
      case "cancel" -> "Cancellation requested";
      case "resolve" -> "Settled by a person";
      case "reconcile" -> "Settled by asking the provider";
      case "disable_scope" -> "Its scope was disabled";
      case "late_outcome" -> "A late report that changed nothing";
      default -> event;
    };
  }
}
