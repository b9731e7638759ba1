package dev.handofffence.tools;

import dev.handofffence.Provisional;

/** What an operator should do about a job, as {@link OperatorTools#nextStep} decides it. */
@Provisional
public enum NextStep {
  /** The effect is unknown, but the job continues by itself. */
  WAIT("No decision is needed."),
  /** Only an operator can find out whether the effect happened. */
  RESOLVE(
      "Check the job's history and look up its provider key at the provider, then record the outcome."),
  /** Like {@link #RESOLVE}, after lookups have found nothing. */
  ASK_PROVIDER(
      "Ask the provider whether it can still process the request, and wait until its search has caught up. Then record the outcome."),
  /** Only a failover or restore has made the effect unknown. */
  RELEASE(
      "A failover may have lost an attempt of this job. Release all such jobs on the provider's record (docs/operations/recovery.md)."),
  /** A worker may still send. */
  AWAIT_SENDER(
      "Wait for the worker, or stop it if it is stuck. If it no longer exists, run fence workers disconnect."),
  /** The job is suspended without an effect. */
  RETRY_OR_CANCEL("Cancel the job, or retry it."),
  /** The job is suspended without an effect, and a retry would be refused. */
  CANCEL("A retry would be refused, so cancel the job."),
  /** The job is still attempted, but needs attention. */
  FIX_OR_CANCEL(
      "The job is making no progress. Find the cause in its errors and attempts, and fix it, or cancel the job."),
  /** The job has failed, and can be retried. */
  FIX_AND_RETRY(
      "To try again, fix the cause and retry the job. If the provider only repeats the error that it has stored under the idempotency key, replace the job."),
  /** The job has failed, and was rejected or is past its deadline. */
  REPLACE("To try again, replace the job (docs/guides/time.md#replacing-a-job)."),
  /** The job has finished, but the application has not been told. */
  FIX_CALLBACK("The completion callback is failing. Find the cause in its exceptions and fix it."),
  /** The job has finished and its effect is known, but a conflict is open. */
  REVIEW_CONFLICT("The job has an open conflict. Review it.");

  private final String description;

  NextStep(String description) {
    this.description = description;
  }

  /** {@return English sentences for display; the wording may change in any release} */
  public String description() {
    return description;
  }
}
