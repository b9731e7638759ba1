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
 *
 * @param window the closed window, which must {@linkplain SendWindow#correct correct} each exit
 * @param exit the exit of the jobs that have no answer of their own
 */
public record SharedSend<R>(SendWindow window, WorkExit<R> exit) {

  /**
   * Opens the window, calls the provider as {@code thenSend} does, and closes the window.
   *
   * @param invocation a new invocation, whose limits cover all of the jobs
   * @param oldest the invocation with the first handoff, from which the time limit counts
   */
  public static <R> SharedSend<R> call(
      Invocation invocation,
      Invocation oldest,
      Callable<@Nullable WorkExit<R>> send,
      CancellationToken leaseToken,
      Consumer<Throwable> errors) {
    SendWindow window = invocation.newWindow(0);
    window.backdate(oldest.nanosSinceHandoff());
    invocation.markPrepared(window);
    try {
      Callable<WorkExit<R>> guarded =
          () -> GuardedSend.call(send, window, leaseToken, errors, SharedSend::exitOf);
      return new SharedSend<>(window, invocation.run(guarded));
    } catch (Throwable e) { // including Errors: the effect may have happened
      errors.accept(e);
      return new SharedSend<>(window, exitOf(e));
    } finally {
      window.close();
    }
  }

  /** Returns the exit for an exception of the application's code. */
  public static <R> WorkExit<R> exitOf(Throwable thrown) {
    return WorkExit.ambiguous(thrown.getClass().getSimpleName());
  }
}
