package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;

/**
 * A completion callback or reconciler that threw or timed out in one of its last two calls. A
 * callback also counts as failing if workers have claimed it three times without completing it, or
 * if it is still waiting five minutes after it became due.
 *
 * @param work the job
 * @param source {@link ErrorSource#CALLBACK} or {@link ErrorSource#RECONCILER}
 * @param calls how many times workers have claimed this callback or reconciler in order to run it
 * @param dueAt when the next call is due, by the database clock
 * @param exceptionClass the class of the last exception; empty if no worker has reported one
 */
public record FailingCall(
    WorkView work, ErrorSource source, int calls, Instant dueAt, Optional<String> exceptionClass) {

  /**
   * The number of failing calls with the same contract and source.
   *
   * @param contract the contract name
   * @param source {@link ErrorSource#CALLBACK} or {@link ErrorSource#RECONCILER}
   * @param count the number of jobs
   */
  public record Count(String contract, ErrorSource source, long count) {}
}
