package dev.handofffence.internal.handoff;

import dev.handofffence.SendCheck;
import org.jspecify.annotations.Nullable;

/**
 * Knows which {@link Invocation} of an executor the current thread works for. An HTTP client is
 * shared by all jobs, so this is how its {@link SendCheck} finds the handoff that must authorize a
 * request.
 */
public final class CurrentThread {

  /**
   * The invocation that the thread works for, either because it runs the executor, or a task that
   * the executor has passed to it with {@code carryTo}.
   */
  private static final ThreadLocal<@Nullable Invocation> RUNNING = new ThreadLocal<>();

  /** Set while the thread runs a request that is exempt from the send check. */
  private static final ThreadLocal<@Nullable Exemption> EXEMPTION = new ThreadLocal<>();

  /**
   * Marks code that runs inside {@code SendCheck.exempt}. If that code prepares a handoff, the send
   * of the handoff is checked all the same. Such a send is recognized by its window, which differs
   * from the one stored here.
   *
   * @param window the thread's window when the exemption began
   */
  private record Exemption(@Nullable SendWindow window) {}

  private CurrentThread() {}

  static boolean worksFor(Invocation invocation) {
    return RUNNING.get() == invocation;
  }

  /**
   * Makes the thread work for an invocation, and returns the action that ends this. A pool may run
   * a task on a thread that is in the middle of another job, so that job's invocation and exemption
   * are put aside meanwhile.
   */
  static Runnable enter(Invocation invocation) {
    Invocation outer = RUNNING.get();
    Exemption exemption = EXEMPTION.get();
    Runnable leave =
        () -> {
          restore(RUNNING, outer);
          restore(EXEMPTION, exemption);
        };
    RUNNING.set(invocation);
    EXEMPTION.remove();
    return leave;
  }

  /**
   * Implements {@link SendCheck#current}. Exempt code passes, unless it has prepared a handoff of
   * its own. During a send, that send's window decides. Without a window, only a running idempotent
   * job may send, because it needs no handoff.
   */
  public static SendCheck sendCheck() {
    SendWindow open = window();
    Exemption exemption = EXEMPTION.get();
    if (exemption != null && (open == null || open.equals(exemption.window))) {
      return FixedCheck.PASSES;
    } else if (open != null) {
      return open;
    }
    Invocation running = RUNNING.get();
    boolean needsNoHandoff = running != null && running.isLive() && running.isIdempotent();
    return needsNoHandoff ? FixedCheck.PASSES : FixedCheck.REFUSES;
  }

  /** Implements {@link SendCheck#exempt}. */
  public static <T extends @Nullable Object, X extends Exception> T withoutCheck(
      SendCheck.Exempt<T, X> request) throws X {
    SendWindow open = window();
    if (open != null) {
      // Suppose that the executor sends a payment, and its exempt query for that payment then
      // fails. A report of "no effect" may describe only the query, so the window must not trust
      // it.
      open.noteExemptRequest();
    }
    Exemption outer = EXEMPTION.get();
    EXEMPTION.set(new Exemption(open));
    try {
      return request.send();
    } finally {
      restore(EXEMPTION, outer);
    }
  }

  /** Returns the window that decides about this thread's requests, or null if there is none. */
  private static @Nullable SendWindow window() {
    Invocation running = RUNNING.get();
    if (running == null) {
      return null;
    }
    SendWindow last = running.window();
    // After the send, the executor's own thread has no window. A task on another thread may still
    // belong to the finished send, so it keeps the closed window, which refuses its requests.
    return last != null && (!running.isOnExecutorThread() || !last.isClosed()) ? last : null;
  }

  private static <T> void restore(ThreadLocal<@Nullable T> variable, @Nullable T outer) {
    if (outer == null) {
      variable.remove();
    } else {
      variable.set(outer);
    }
  }
}
