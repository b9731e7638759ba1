package dev.handofffence.console;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decisions about Work, in the order of the form. */
enum Action {
  RUN_NOW("Run it now", "Run them now"),
  APPLIED("The effect happened", "The effects happened"),
  NOT_APPLIED("The effect did not happen", "The effects did not happen"),
  CANCEL("Cancel it", "Cancel them");

  private final String aboutOne;
  private final String aboutMany;

  Action(String aboutOne, String aboutMany) {
    this.aboutOne = aboutOne;
    this.aboutMany = aboutMany;
  }

  static Optional<Action> of(String value) {
    return Arrays.stream(values()).filter(action -> action.value().equals(value)).findAny();
  }

  /** Returns the value of its form field. */
  String value() {
    return name().toLowerCase(Locale.ROOT);
  }

  String aboutOne() {
    return aboutOne;
  }

  String aboutMany() {
    return aboutMany;
  }

  /**
   * Carries it out.
   *
   * @param result of the effect; null when it is not known
   */
  CommandResult carryOut(
      WorkOperator operator, WorkFilter which, @Nullable String result, AuditInfo decision) {
    return switch (this) {
      case RUN_NOW -> operator.retry(which, decision);
      case APPLIED -> operator.resolve(which, Evidence.applied(result), decision);
      case NOT_APPLIED -> operator.resolve(which, Evidence.notApplied(), decision);
      case CANCEL -> operator.cancel(which, decision);
    };
  }

  /** Says what follows for one Work. */
  String consequence(WorkView work) {
    return switch (this) {
      case RUN_NOW -> "A worker tries again at once, with the same key. " + repetition(work);
      case APPLIED -> "The Work ends as succeeded, and the application is told. Nothing is sent.";
      case NOT_APPLIED ->
          "Say this only if no earlier call can still arrive at the provider. "
              + (work.providerSafety() == ProviderSafety.MANUAL_RESOLUTION
                  ? "The Work stays suspended; afterwards run it or cancel it."
                  : "The Work is tried again if its contract allows another attempt; otherwise it"
                      + " fails.");
      case CANCEL ->
          work.ambiguous() || work.leaseExpiresAt().isPresent()
              ? "The request is recorded. The Work ends as soon as it is known whether the effect"
                  + " happened."
              : "The Work ends now, and the application is told. Nothing is sent.";
    };
  }

  private static String repetition(WorkView work) {
    if (!work.ambiguous()) {
      return "No earlier call has had an effect.";
    }
    return switch (work.providerSafety()) {
      case PROVIDER_KEYED ->
          "If an earlier call arrived, the provider knows the key and does nothing twice.";
      case IDEMPOTENT ->
          "An earlier call may have arrived; the contract says that a second one does no harm.";
      case RECONCILE_BEFORE_RETRY, MANUAL_RESOLUTION -> "An earlier call may have arrived.";
    };
  }
}
