package dev.handofffence.tools;

import dev.handofffence.Effect;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.Optional;

/** The implementation of {@link StatusDescription}. */
record DefaultStatusDescription(String text, Optional<Instant> until) implements StatusDescription {

  static StatusDescription of(WorkView job, Optional<FlowWait> flow) {
    return flow.filter(wait -> job.status() != DisplayStatus.BLOCKED && outlastsDueTime(wait, job))
        .map(StatusDescription::of)
        .orElseGet(() -> ofStatus(job));
  }

  static StatusDescription of(FlowWait wait) {
    String text =
        switch (wait.reason()) {
          case PAUSED -> "Paused until an operator resumes it";
          case CIRCUIT_OPEN -> "The circuit breaker is open";
          case THROTTLED -> "Throttled by the provider";
          case RATE_LIMIT -> "Waiting for the rate limit";
          case CONCURRENCY_LIMIT -> "At the concurrency limit until a running job finishes";
        };
    return new DefaultStatusDescription(text, wait.until());
  }

  @Override
  public String toString() {
    return "StatusDescription[text=%s, until=%s]".formatted(text, until);
  }

  /**
   * Returns whether flow control delays the job beyond its due time. A concurrency limit has no
   * known end, so it counts only once the job is due.
   */
  private static boolean outlastsDueTime(FlowWait wait, WorkView job) {
    if (wait.reason() == FlowWait.Reason.CONCURRENCY_LIMIT) {
      return job.isDue();
    }
    return wait.until().orElse(Instant.MAX).isAfter(job.dueAt().orElse(Instant.MAX));
  }

  private static StatusDescription ofStatus(WorkView job) {
    if (job.isReversed()) {
      return untimed("Reversed by the provider");
    } else if (job.state() == WorkState.READY
        && job.effect() == Effect.UNKNOWN
        && job.providerSafety() == ProviderSafety.MANUAL_RESOLUTION) {
      return untimed("Its effect is unknown, so a worker will suspend it instead of sending it");
    }
    return switch (job.status()) {
      case SCHEDULED -> new DefaultStatusDescription("Waiting for its start time", job.dueAt());
      case BLOCKED ->
          untimed(
              job.blockedBy()
                  .map(key -> "Blocked by " + key + ", which has the same ordering key")
                  .orElse(
                      job.orderingKey().isPresent()
                          ? "Next in line, and waiting for a worker to unblock it"
                          : "Waiting, because a job that it replaces may have had its effect"));
      case QUEUED, RETRYING ->
          job.isDue()
              ? untimed("Waiting for a free worker that runs this type of job")
              : new DefaultStatusDescription("Backing off", job.dueAt());
      case RUNNING -> untimed("Claimed by a worker");
      case PENDING ->
          new DefaultStatusDescription("Waiting for the provider's outcome", job.dueAt());
      case CHECKING -> untimed("Checking with the provider");
      case NEEDS_DECISION ->
          untimed(
              isResolved(job)
                  ? "Waiting for an operator to retry or cancel it"
                  : describeSuspension(job));
      case SUCCEEDED ->
          untimed(job.effect() == Effect.YES ? "Confirmed" : "Its success no longer stands");
      case FAILED ->
          untimed(job.isRejected() ? "Rejected by the provider" : "No further attempt is planned");
      case CANCELED -> untimed("Canceled before it completed");
    };
  }

  /**
   * Returns whether the job was suspended as ambiguous and has since been resolved as ruled out.
   * Such a job keeps its original suspend reason, which no longer explains why it waits.
   */
  private static boolean isResolved(WorkView job) {
    return !job.isAmbiguous()
        && job.suspendReason().orElseThrow().problem() == Problem.AMBIGUOUS_OUTCOME;
  }

  private static String describeSuspension(WorkView job) {
    SuspendReason reason = job.suspendReason().orElseThrow();
    // The job was suspended because a lookup found nothing for its latest request, but a later
    // lookup has found an operation. That can be the operation of an earlier attempt, such as a
    // declined payment that the provider still lists as pending. The job keeps its reason, whose
    // usual description would contradict the last lookup.
    if (reason == SuspendReason.NOT_FOUND
        && job.lastLookup()
            .filter(lookup -> lookup.result() == LookupView.Result.FOUND)
            .isPresent()) {
      return "The operation that was found may belong to another attempt, so a request is still unanswered";
    }
    return reason.description()
        + job.awaitedWorker()
            .filter(worker -> reason == SuspendReason.AWAITING_SENDER)
            .map(worker -> ": " + worker)
            .orElse("");
  }

  private static StatusDescription untimed(String text) {
    return new DefaultStatusDescription(text, Optional.empty());
  }
}
