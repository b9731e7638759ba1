package dev.handofffence;

import dev.handofffence.internal.handoff.Invocation;

/**
 * The last check before a request leaves the process (protocol section 8). A transport calls it
 * after connecting and right before it writes the request body. The check does not access the
 * database. Thread-safe.
 *
 * <pre>{@code
 * connection.connect();
 * SendCheck.current().verify();
 * connection.getOutputStream().write(body);
 * }</pre>
 *
 * <p>The library remembers the check's answers, so you need not map its exception. If the check
 * refuses and no earlier check of the handoff has passed, the attempt has sent nothing, and the job
 * runs a new handoff unless it was canceled. If an earlier check has passed, the attempt is
 * ambiguous unless it reports the provider's answer.
 *
 * <p><b>Check every request that can cause the effect, or none.</b> This includes retries and
 * redirects. If one request bypasses the check and the check then refuses another, the library
 * concludes that nothing was sent.
 */
@FunctionalInterface
public interface SendCheck {

  /**
   * Returns the check of the send that the current thread is performing. That is the case in the
   * function passed to {@link Handoff#thenSend} or {@link Handoff#thenSubmit}, and on the
   * executor's thread after {@link HandoffFence#execute} has prepared a handoff. If your transport
   * writes on another thread, pass the check to that thread.
   *
   * @return the handoff's check, or a check that always passes if this thread is not sending
   */
  static SendCheck current() {
    return Invocation.currentCheck();
  }

  /**
   * Verifies that the request may be written now. A refusal is permanent for the handoff.
   *
   * @throws SendRefusedException if the contract's {@linkplain WorkContract#sendTimeLimit() time
   *     limit} has passed, the attempt's {@linkplain WorkContext#cancellation() token} is canceled,
   *     its lease has expired or the send has already returned; write nothing more and close the
   *     connection
   */
  void verify() throws SendRefusedException;
}
