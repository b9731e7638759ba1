package dev.handofffence.internal.handoff;

import dev.handofffence.Problem;
import dev.handofffence.SendCheck;
import dev.handofffence.SendRefusedException;
import dev.handofffence.WorkExit;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The time during which one handoff authorizes a send (protocol section 8). It answers the
 * transport's checks, and derives from those answers whether anything was written. Thread-safe.
 */
final class SendWindow implements SendCheck {

  /** The code of an attempt that did not send within the time limit. */
  static final String EXPIRED = "send_time_limit_passed";

  private static final String CANCELED = "canceled";

  private final Duration timeLimit;
  private final LongPredicate isCurrentAt;
  private final LongSupplier clock;
  private final long openedAt;

  private @Nullable String refusal;
  private boolean hasRefusedRequest;
  private boolean mayHaveWritten;
  private boolean isClosed;

  /**
   * Opens a window.
   *
   * @param isCurrentAt whether the attempt holds its lease at a time of the clock, and is not
   *     canceled
   */
  SendWindow(Duration timeLimit, LongPredicate isCurrentAt, LongSupplier clock) {
    this.timeLimit = timeLimit;
    this.isCurrentAt = isCurrentAt;
    this.clock = clock;
    this.openedAt = clock.getAsLong();
  }

  /** Returns a clock that equals {@code nanoTime} until the machine is next suspended. */
  static LongSupplier newClock() {
    return newClock(System::nanoTime, System::currentTimeMillis);
  }

  /**
   * The monotonic clock stands still while the machine is suspended, and the wall clock can be set
   * back. The result follows whichever has advanced further, so it errs only toward a refusal.
   */
  static LongSupplier newClock(LongSupplier nanoTime, LongSupplier wallMillis) {
    long startNanos = nanoTime.getAsLong();
    long startMillis = wallMillis.getAsLong();
    return () ->
        startNanos
            + Math.max(
                nanoTime.getAsLong() - startNanos,
                TimeUnit.MILLISECONDS.toNanos(wallMillis.getAsLong() - startMillis));
  }

  @Override
  public synchronized void verify() throws SendRefusedException {
    if (isClosed) {
      throw new SendRefusedException("The request was not sent: its send has already returned");
    } else if (refusal() != null) {
      hasRefusedRequest = true;
      throw new SendRefusedException("The request was not sent: " + describeRefusal());
    }
    mayHaveWritten = true;
  }

  /** Returns the code of the reason why nothing more may be sent, or null if there is none. */
  synchronized @Nullable String refusal() {
    if (refusal == null) {
      long now = clock.getAsLong();
      if (now - openedAt >= timeLimit.toNanos()) {
        refusal = EXPIRED;
      } else if (!isCurrentAt.test(now)) {
        refusal = CANCELED;
      }
    }
    return refusal;
  }

  synchronized String describeRefusal() {
    return hasExpired()
        ? "the contract's sendTimeLimit of " + timeLimit.toMillis() + " ms has passed"
        : "the attempt was canceled, timed out or lost its lease";
  }

  /** Whether the time limit has stopped a send. */
  synchronized boolean hasExpired() {
    return EXPIRED.equals(refusal);
  }

  synchronized boolean isClosed() {
    return isClosed;
  }

  /** Makes every later check fail, so that no request follows the attempt's report. */
  synchronized void close() {
    isClosed = true;
  }

  /** Closes a window whose send was never called. */
  synchronized void closeUnused() {
    hasRefusedRequest = true;
    close();
  }

  /** Closes the window of the attempt's previous handoff, which may have led to a request. */
  synchronized void takeOverFrom(SendWindow earlier) {
    earlier.close();
    mayHaveWritten = !earlier.provesNotSent();
  }

  /** Whether a request was refused, and none was allowed. */
  synchronized boolean provesNotSent() {
    return hasRefusedRequest && !mayHaveWritten;
  }

  /**
   * Closes the window, and returns what its checks imply for the exit of the send. The exit alone
   * cannot be trusted, because clients wrap, swallow and retry the check's exception.
   */
  synchronized <R> WorkExit<R> close(WorkExit<R> exit) {
    boolean wasOpen = !isClosed;
    close();
    if (!wasOpen || refusal == null || exit instanceof WorkExit.Pending) {
      return exit;
    } else if (mayHaveWritten) {
      return exit instanceof WorkExit.NoEffect ? WorkExit.ambiguous(refusal) : exit;
    } else if (!hasRefusedRequest) {
      return exit;
    }
    return exit instanceof WorkExit.Succeeded
        ? WorkExit.ambiguous(Problem.EXIT_CONTRADICTS_SEND.code())
        : WorkExit.retryBeforeEffect(refusal);
  }
}
