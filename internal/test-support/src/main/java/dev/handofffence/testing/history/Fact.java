package dev.handofffence.testing.history;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An observation about a job. The server and all processes share one machine's clock. */
sealed interface Fact {

  /** The time of the observation. */
  Instant at();

  // Observed by the provider and the application; unaffected by crashes and restores

  /** An enqueue request was acknowledged with the given job id. */
  record Enqueued(Instant at, UUID work, String key, Duration delay, @Nullable Instant deadline)
      implements Fact {}

  /** A cancellation was acknowledged. */
  record Canceled(Instant at) implements Fact {}

  /**
   * An executor was invoked.
   *
   * @param hasPermit whether another session could see a permit of this worker for this attempt
   */
  record Invocation(Instant at, UUID worker, int attempt, boolean hasPermit) implements Fact {

    /** Returns whether the other invocation has the same worker and attempt and is not later. */
    boolean isNotBefore(Invocation other) {
      return other.worker.equals(worker) && other.attempt == attempt && !other.at.isAfter(at);
    }
  }

  /**
   * The provider applied an effect.
   *
   * @param key the request's idempotency key
   * @param responseSent whether the worker may have received the response
   * @param startedAt when the calling executor started
   */
  record Effect(
      Instant at, UUID worker, int attempt, UUID key, boolean responseSent, Instant startedAt)
      implements Fact {

    boolean isAllowedBy(Handoff handoff) {
      return handoff.worker.equals(worker) && handoff.attempt == attempt && !handoff.at.isAfter(at);
    }
  }

  /** An operator wrongly resolved the job as not applied. */
  record WrongResolution(Instant at) implements Fact {}

  /** The application keeps no ledger, so its handoffs, effects and callbacks are unknown. */
  record NoLedger(Instant at) implements Fact {}

  /** A reconciler was called. */
  record Reconciliation(Instant at) implements Fact {}

  /** The store was restored to an earlier state. */
  record Restored(Instant at, Instant backupTime) implements Fact {}

  /** Healthy workers and operators have had enough time to finish every job. */
  record Quiescent(Instant at) implements Fact {}

  // Read from the application's ledger

  /**
   * A handoff in the ledger.
   *
   * @param at the time of its commit
   */
  record Handoff(Instant at, UUID worker, int attempt) implements Fact {}

  /** A completion callback committed with the given final state. */
  record Completion(Instant at, String state) implements Fact {}

  // Read from the store

  /**
   * A {@code work} row and its contract.
   *
   * @param isPurged whether retention has removed everything except the identity
   */
  record Work(Instant at, Contract contract, boolean isPurged) implements Fact {}

  /** The job failed or was canceled. */
  record Finished(Instant at, String state) implements Fact {

    boolean isCanceled() {
      return state.equals("canceled");
    }
  }

  /**
   * A {@code dispatch} row.
   *
   * @param at the due time or the time of suspension
   */
  record Dispatch(
      Instant at,
      String state,
      int epoch,
      int generation,
      boolean isAmbiguous,
      @Nullable Instant deadline,
      @Nullable Lease lease)
      implements Fact {}

  /**
   * A {@code permit} row.
   *
   * @param epoch the older of the permit's and its worker's epochs
   * @param worker null if the permit was created from evidence
   * @param settledAt the time of the last state change
   */
  record Permit(
      Instant at,
      int generation,
      int attempt,
      int epoch,
      @Nullable UUID worker,
      String state,
      @Nullable Instant settledAt)
      implements Fact {

    boolean is(String expected) {
      return state.equals(expected);
    }

    boolean belongsTo(UUID owner, int number) {
      return owner.equals(worker) && attempt == number;
    }

    boolean belongsTo(Dispatch row) {
      return generation == row.generation
          && row.state.equals("leased")
          && row.lease != null
          && Objects.equals(row.lease.worker, worker);
    }

    boolean isSettledBefore(Instant time) {
      return settledAt != null && settledAt.isBefore(time);
    }

    boolean isSettledAfter(Instant time) {
      return settledAt != null && settledAt.isAfter(time);
    }
  }

  /**
   * A {@code work_event} row.
   *
   * @param code for a command, the resulting state or suspension reason
   * @param actor the operator or reconciler; null for a worker's event
   */
  record Event(
      Instant at, String event, int generation, @Nullable String actor, @Nullable String code)
      implements Fact {}

  /**
   * An {@code outcome} row.
   *
   * @param generation the claim that it concerns, or 0 if that is unknown
   */
  record Evidence(Instant at, String kind, int generation) implements Fact {
    boolean is(String expected) {
      return kind.equals(expected);
    }
  }

  /** A {@code handoff} row. */
  record HandoffRecord(Instant at, int generation) implements Fact {}

  /** An expired lease was recovered, and its permit was settled with the given state. */
  record Recovered(Instant at, int generation, Instant claimedAt, String state) implements Fact {}

  /** The provider's final rejection finished the job. */
  record Rejected(Instant at) implements Fact {}

  /** A failover that may have lost commits was detected. */
  record Failover(Instant at) implements Fact {}

  /** A pause that matches the job began, and has not ended. */
  record Paused(Instant at) implements Fact {}

  /**
   * The use of a provider's limit when one of the job's permits was granted.
   *
   * @param limit {@code concurrency} or {@code rate}
   */
  record Usage(Instant at, String limit, boolean isPerScope, int used, int allowed)
      implements Fact {
    boolean exceeds(String expected) {
      return limit.equals(expected) && used > allowed;
    }
  }

  /**
   * A schedule enqueued the job.
   *
   * @param copies the number of jobs for this planned time
   * @param next the schedule's next planned time
   * @param expectedNext the next planned time, calculated from the number of enqueued and skipped
   *     runs
   */
  record Run(Instant at, Instant planned, int copies, Instant next, Instant expectedNext)
      implements Fact {}

  /** An attempt reported a pending outcome. */
  record Pending(Instant at) implements Fact {}

  /** The scope of the job was disabled. */
  record ScopeDisabled(Instant at) implements Fact {}

  /** An epoch was activated. */
  record EpochActivated(Instant at, int epoch) implements Fact {}

  // Components

  /**
   * The lease in a {@code dispatch} row.
   *
   * @param worker null if the job was claimed too late to run
   */
  record Lease(@Nullable UUID worker, Instant from, Instant until) {

    boolean isHeld() {
      return worker != null;
    }

    boolean isLongerThan(Duration max) {
      return until.isAfter(from.plus(max));
    }
  }

  /**
   * A {@code contract} row.
   *
   * @param retrySchedule the retry schedule as offsets from the enqueue time; empty if there is
   *     none
   * @param notifiesOnCompletion whether completion callbacks are enabled
   */
  record Contract(
      String safety,
      int maxAttempts,
      Duration retryInitial,
      Duration retryMaximum,
      double jitter,
      @Nullable Duration idempotencyWindow,
      List<Duration> retrySchedule,
      Duration lease,
      Duration attemptTimeout,
      boolean notifiesOnCompletion) {

    /** Whether an effect with an ambiguous outcome is safe to repeat. */
    boolean isRepeatable() {
      return safety.equals("idempotent") || safety.equals("provider_keyed");
    }

    Duration reconciliationDelay() {
      return lease.compareTo(retryInitial) < 0 ? retryInitial : lease;
    }

    /**
     * Returns the minimum delay after attempt n: min(maximum, initial × 2^(n-1)), minus the maximum
     * jitter.
     */
    Duration delayAfter(int attempt) {
      Duration delay = retryInitial;
      for (int n = 1; n < attempt && delay.compareTo(retryMaximum) < 0; n++) {
        delay = delay.multipliedBy(2);
      }
      long nanos = Math.min(delay.toNanos(), retryMaximum.toNanos());
      return Duration.ofNanos((long) (nanos * (1 - jitter))).truncatedTo(ChronoUnit.MICROS);
    }
  }
}
