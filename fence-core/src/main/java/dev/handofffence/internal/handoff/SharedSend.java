package dev.handofffence.internal.handoff;

import dev.handofffence.CancellationToken;
import dev.handofffence.WorkExit;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One provider call for several jobs, whose handoffs have committed in invocations of their own
 * (protocol section 8). It has one {@link SendWindow} for all of them. That window has no handoff
 * whose commit it could have seen, so it always asks the store before the call.
 */
public final class SharedSend {

  /** The code of an attempt that did not send within the time limit. */
  public static final String EXPIRED = SendWindow.EXPIRED;

  /** The code of an attempt that was canceled, timed out or lost its lease. */
  public static final String CANCELED = SendWindow.CANCELED;

  private final Invocation invocation;
  private final SendWindow window;

  /**
   * Opens the window.
   *
   * @param invocation a new invocation, whose limits cover all of the jobs
   * @param oldest the invocation with the first handoff, from which the time limit counts
   */
  public SharedSend(Invocation invocation, Invocation oldest) {
    this.invocation = invocation;
    this.window = invocation.newWindow(0);
    window.backdate(oldest.nanosSinceHandoff());
    invocation.markPrepared(window);
  }

  /**
   * Calls the provider as {@code thenSend} does, and closes the window. The exit still needs {@link
   * #correct}.
   */
  public <R> WorkExit<R> call(
      Callable<@Nullable WorkExit<R>> send,
      CancellationToken leaseToken,
      Consumer<Throwable> errors) {
    try {
      return invocation.run(
          () -> GuardedSend.<R>call(send, window, leaseToken, errors, SharedSend::exitOf));
    } catch (Throwable e) { // including Errors: the effect may have happened
      errors.accept(e);
      return exitOf(e);
    } finally {
      window.close();
    }
  }

  /** Returns the exit for an exception of the application's code. */
  public static <R> WorkExit<R> exitOf(Throwable thrown) {
    return WorkExit.ambiguous(thrown.getClass().getSimpleName());
  }

  /** Returns the exit of one job, corrected by what the send check has seen. */
  public <R> WorkExit<R> correct(WorkExit<R> exit) {
    return window.correct(exit);
  }

  /** Returns the code with which the window has stopped the send, or null if it has not. */
  public @Nullable String refusal() {
    return window.noticedRefusal();
  }
}
