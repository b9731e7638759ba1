package dev.handofffence.internal.handoff;

import dev.handofffence.SendCheck;
import dev.handofffence.SendRefusedException;

/**
 * The {@link SendCheck} that an HTTP client gets for a request outside the provider call of a
 * handoff (protocol section 8). No handoff authorizes such a request, so the answer is fixed. The
 * request passes if the thread works for a running job whose provider safety is {@code IDEMPOTENT},
 * or if it runs inside {@link SendCheck#exempt}, as a reconciler does. Any other request is
 * refused.
 */
enum FixedCheck implements SendCheck {
  PASSES,
  REFUSES;

  @Override
  public void begin() {}

  @Override
  public void verify() throws SendRefusedException {
    if (this == REFUSES) {
      throw new SendRefusedException(
          "A request was refused: it can have an effect, but this thread is not performing a"
              + " job's send. Make the request during the send. If it runs on another thread, carry"
              + " the job there with job.carryTo(..). Use SendCheck.exempt(..) only for a request"
              + " that cannot cause a job's effect, such as one for an access token.");
    }
  }

  @Override
  public void verify(ConnectionTest afterWaiting) throws SendRefusedException {
    verify();
  }
}
