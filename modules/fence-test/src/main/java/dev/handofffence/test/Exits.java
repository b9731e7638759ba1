package dev.handofffence.test;

import dev.handofffence.WorkExit;
import org.jspecify.annotations.Nullable;

/**
 * Formats a {@code WorkExit} for a failure report. The text resembles the factory method call, such
 * as {@code rejected("declined")}.
 */
final class Exits {

  private Exits() {}

  static String describe(@Nullable WorkExit<?> exit) {
    if (exit instanceof WorkExit.RetryBeforeEffect<?> retry) {
      return "retryBeforeEffect(\"" + retry.code() + "\")";
    } else if (exit instanceof WorkExit.Snooze<?> snooze) {
      return "snooze(\"" + snooze.code() + "\", " + snooze.delay() + ")";
    } else if (exit instanceof WorkExit.Throttled<?> throttled) {
      return "throttled(\"" + throttled.code() + "\", " + throttled.delay() + ")";
    } else if (exit instanceof WorkExit.FailedWithoutEffect<?> failed) {
      return "failedWithoutEffect(\"" + failed.code() + "\")";
    } else if (exit instanceof WorkExit.Ambiguous<?> ambiguous) {
      return "ambiguous(\"" + ambiguous.code() + "\")";
    } else if (exit instanceof WorkExit.Rejected<?> rejected) {
      return "rejected(\"" + rejected.code() + "\")";
    } else if (exit instanceof WorkExit.Reconcile<?> reconcile) {
      return "reconcile(\"" + reconcile.code() + "\")";
    } else if (exit instanceof WorkExit.Pending<?>) {
      return "pending";
    }
    return exit == null ? "null" : "succeeded";
  }
}
