package dev.handofffence.internal.lifecycle;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Something that happened to a job, from which {@link Transition} derives the job's next state. */
public sealed interface Cause {

  /** Whether an operator or the application asked for this change to the job. */
  default boolean isCommand() {
    return false;
  }

  /**
   * An attempt has reported its exit, on time or after it lost its claim.
   *
   * @param workId the job that was claimed. It differs from the job at hand if a failover lost that
   *     job and the application enqueued it again.
   * @param owner the ID of the worker
   * @param isOfActiveEpoch false if the epoch was rotated since the claim
   * @param code the code to record in the history; null for an ordinary success
   * @param delay the delay of a snoozed or throttled attempt, or the timeout of a pending one
   * @param declaration what the worker declared for the attempt
   */
  @SuppressWarnings("ArrayRecordComponent") // The array is never modified or compared.
  record Ended(
      UUID workId,
      int generation,
      UUID owner,
      boolean isOfActiveEpoch,
      Declaration declaration,
      Exit exit,
      @Nullable String code,
      byte @Nullable [] result,
      @Nullable Duration delay,
      @Nullable String reference)
      implements Cause {

    /** Returns the attempt's report for a store that has no permit for the attempt. */
    public Fact withoutPermit() {
      return report(
          Objects.requireNonNullElse(exit.report, Fact.Kind.UNANSWERED), -generation, declaration);
    }

    Fact report(Fact.Kind kind, int position, Declaration declared) {
      return new Fact(kind, Fact.Source.WORKER, position, 0, reference, code, result, declared, 0);
    }

    /** Omits application data. */
    @Override
    public String toString() {
      return "Ended[" + workId + ", " + exit + "]";
    }
  }

  /** A webhook or a reconciler has reported something about one operation, or a success. */
  record Reported(Fact fact) implements Cause {}

  /**
   * The job was checked against a settlement report.
   *
   * @param lines all that the report says about the job
   * @param isExpected whether the job succeeded in the period that the report covers
   */
  record Settled(List<Fact> lines, boolean isExpected) implements Cause {}

  /** An operator or a reconciler has looked up the job's unknown effect. */
  record Resolved(Fact fact) implements Cause {
    @Override
    public boolean isCommand() {
      return true;
    }
  }

  /**
   * A {@link Lookup} has found nothing, which does not yet prove that there was no effect.
   *
   * @param awaitedWorker a worker that may still send
   * @param quietSince since when no worker is known to be sending
   * @param provesFrom from when another lookup would be proof, if that is known
   */
  record Inconclusive(
      @Nullable UUID awaitedWorker, @Nullable Instant quietSince, @Nullable Instant provesFrom)
      implements Cause {}

  /**
   * Nothing was reported, but the job may be out of date: a lease or a time limit has expired, a
   * failover was recorded or found to be lossless, or evidence has been waiting for the job.
   */
  record Review() implements Cause {}

  /**
   * A schedule has just enqueued the job. A job for the same run may have been lost.
   *
   * @param plannedAt the earliest time at which that job can have been sent
   * @param keyMayDiffer whether that job may have had another provider key, because the schedule's
   *     timing or contract has changed
   */
  record Planned(Instant plannedAt, boolean keyMayDiffer) implements Cause {}

  /** The job's scope is being disabled. */
  record ScopeDisabled() implements Cause {}

  /** The job must not be attempted again. */
  record Cancel() implements Cause {
    @Override
    public boolean isCommand() {
      return true;
    }
  }

  /** The job gets a new retry budget and at least one more attempt. */
  record Retry() implements Cause {
    @Override
    public boolean isCommand() {
      return true;
    }
  }

  /** The job gets a new start time. */
  record Reschedule(Instant startTime) implements Cause {
    @Override
    public boolean isCommand() {
      return true;
    }
  }

  /**
   * The job may continue in the active epoch, or with a contract that is available again.
   *
   * @param wasRestored false if the operator declares that no commit was lost before the rotation
   */
  record Release(boolean wasRestored) implements Cause {
    @Override
    public boolean isCommand() {
      return true;
    }
  }
}
