package dev.handofffence;

import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The records behind the variants of {@link WorkExit}. */
final class WorkExits {

  private WorkExits() {}

  record Succeeded<R>(@Nullable R result, @Nullable String reference)
      implements WorkExit.Succeeded<R> {
    Succeeded {
      if (reference != null) {
        Arguments.reference(reference);
      }
    }

    @Override
    public String toString() {
      return "Succeeded";
    }
  }

  record RetryBeforeEffect<R>(String code) implements WorkExit.RetryBeforeEffect<R> {
    RetryBeforeEffect {
      code = ExitCodes.sanitize(code);
    }
  }

  record Snooze<R>(String code, Duration delay) implements WorkExit.Snooze<R> {
    Snooze {
      code = ExitCodes.sanitize(code);
      delay = ExitCodes.clamp(delay);
    }
  }

  record Throttled<R>(String code, Duration delay) implements WorkExit.Throttled<R> {
    Throttled {
      code = ExitCodes.sanitize(code);
      delay = ExitCodes.clamp(delay);
    }
  }

  record FailedWithoutEffect<R>(String code) implements WorkExit.FailedWithoutEffect<R> {
    FailedWithoutEffect {
      code = ExitCodes.sanitize(code);
    }
  }

  record Ambiguous<R>(String code) implements WorkExit.Ambiguous<R> {
    Ambiguous {
      code = ExitCodes.sanitize(code);
    }
  }

  record Rejected<R>(String code, @Nullable String reference) implements WorkExit.Rejected<R> {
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
  }

  record Reconcile<R>(String code) implements WorkExit.Reconcile<R> {
    Reconcile {
      code = ExitCodes.sanitize(code);
    }
  }

  record Pending<R>(String reference, Duration timeout) implements WorkExit.Pending<R> {
    Pending {
      Arguments.reference(reference);
      Arguments.between("timeout", timeout, Duration.ofSeconds(1), Duration.ofDays(366));
    }

    @Override
    public String toString() {
      return "Pending[timeout=" + timeout + "]";
    }
  }
}
