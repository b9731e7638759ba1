package dev.handofffence.internal.handoff;

import dev.handofffence.SendCheck;
import dev.handofffence.SendRefusedException;

/**
 * The send check for an HTTP request that is made outside the send of a handoff (protocol section
 * 8). Its answer is fixed: an exempt or idempotent request passes, and any other is refused.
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
