package dev.handofffence;

import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The records behind the variants of {@link WorkExit}. */
final class WorkExits {

  private WorkExits() {}

  private static Optional<String> unlessBlank(@Nullable String text) {
    return text == null || text.isBlank() ? Optional.empty() : Optional.of(text);
  }

  record Succeeded<R>(@Nullable R result, @Nullable String reference, Optional<String> explanation)
      implements WorkExit.Succeeded<R> {
    Succeeded {
      if (reference != null) {
        Arguments.reference(reference);
      }
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof WorkExits.Succeeded<?> exit
          && Objects.deepEquals(result, exit.result)
          && Objects.equals(reference, exit.reference)
          && explanation.equals(exit.explanation);
    }

    @Override
    public int hashCode() {
      return Objects.hash(reference, explanation);
    }

    @Override
    public String toString() {
      return "Succeeded";
    }

    @Override
    public WorkExit<R> explanation(@Nullable String text) {
      return new WorkExits.Succeeded<>(result, reference, unlessBlank(text));
    }
  }

  record RetryBeforeEffect<R>(String code, Optional<String> explanation)
      implements WorkExit.RetryBeforeEffect<R> {
    RetryBeforeEffect {
      code = ExitCodes.sanitize(code);
    }

    @Override
    public NoEffect<R> explanation(@Nullable String text) {
      return new WorkExits.RetryBeforeEffect<>(code, unlessBlank(text));
    }

    @Override
    public String toString() {
      return "RetryBeforeEffect[code=" + code + "]";
    }
  }

  record Snooze<R>(String code, Duration delay, Optional<String> explanation)
      implements WorkExit.Snooze<R> {
    Snooze {
      code = ExitCodes.sanitize(code);
      delay = ExitCodes.clamp(delay);
    }

    @Override
    public NoEffect<R> explanation(@Nullable String text) {
      return new WorkExits.Snooze<>(code, delay, unlessBlank(text));
    }

    @Override
    public String toString() {
      return "Snooze[code=" + code + ", delay=" + delay + "]";
    }
  }

  record Throttled<R>(String code, Duration delay, Optional<String> explanation)
      implements WorkExit.Throttled<R> {
    /** The limit that {@code durable.record_responses} puts on the hold of the other jobs. */
    private static final Duration MAX_DELAY = Duration.ofHours(1);

    Throttled {
      code = ExitCodes.sanitize(code);
      delay = ExitCodes.clamp(delay);
      delay = delay.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : delay;
    }

    @Override
    public NoEffect<R> explanation(@Nullable String text) {
      return new WorkExits.Throttled<>(code, delay, unlessBlank(text));
    }

    @Override
    public String toString() {
      return "Throttled[code=" + code + ", delay=" + delay + "]";
    }
  }

  record FailedWithoutEffect<R>(String code, Optional<String> explanation)
      implements WorkExit.FailedWithoutEffect<R> {
    FailedWithoutEffect {
      code = ExitCodes.sanitize(code);
    }

    @Override
    public NoEffect<R> explanation(@Nullable String text) {
      return new WorkExits.FailedWithoutEffect<>(code, unlessBlank(text));
    }

    @Override
    public String toString() {
      return "FailedWithoutEffect[code=" + code + "]";
    }
  }

  record Ambiguous<R>(String code, Optional<String> explanation) implements WorkExit.Ambiguous<R> {
    Ambiguous {
      code = ExitCodes.sanitize(code);
    }

    @Override
    public WorkExit<R> explanation(@Nullable String text) {
      return new WorkExits.Ambiguous<>(code, unlessBlank(text));
    }

    @Override
    public String toString() {
      return "Ambiguous[code=" + code + "]";
    }
  }

  record Rejected<R>(String code, @Nullable String reference, Optional<String> explanation)
      implements WorkExit.Rejected<R> {
    Rejected {
      code = ExitCodes.sanitize(code);
      if (reference != null) {
        Arguments.reference(reference);
      }
    }

    @Override
    public String toString() {
      return "Rejected[code=" + code + "]";
    }

    @Override
    public WorkExit<R> explanation(@Nullable String text) {
      return new WorkExits.Rejected<>(code, reference, unlessBlank(text));
    }
  }

  record Reconcile<R>(String code, Optional<String> explanation) implements WorkExit.Reconcile<R> {
    Reconcile {
      code = ExitCodes.sanitize(code);
    }

    @Override
    public WorkExit<R> explanation(@Nullable String text) {
      return new WorkExits.Reconcile<>(code, unlessBlank(text));
    }

    @Override
    public String toString() {
      return "Reconcile[code=" + code + "]";
    }
  }

  record Pending<R>(String reference, Duration timeout, Optional<String> explanation)
      implements WorkExit.Pending<R> {
    Pending {
      checkPending(reference, timeout);
    }

    @Override
    public String toString() {
      return "Pending[timeout=" + timeout + "]";
    }

    @Override
    public WorkExit<R> explanation(@Nullable String text) {
      return new WorkExits.Pending<>(reference, timeout, unlessBlank(text));
    }
  }

  static void checkPending(String reference, Duration timeout) {
    Arguments.reference(reference);
    Arguments.between("timeout", timeout, Duration.ofSeconds(1), Duration.ofDays(366));
  }
}
