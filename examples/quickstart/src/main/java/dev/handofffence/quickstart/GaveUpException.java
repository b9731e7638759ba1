package dev.handofffence.quickstart;

/** The demo cannot continue. The message is for its reader. */
final class GaveUpException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  GaveUpException(String event, String reason) {
    super(
        """
        The demo gave up waiting until %s. %s
        On a slow machine, give the worker more time: mvn -q -Pquickstart "-Dquickstart.lease=%s"
        To see the worker's log, set the environment variable WORKER_LOG=warn.\
        """
            .formatted(event, reason, ChargeCard.LEASE.multipliedBy(4).toSeconds()));
  }
}
