package dev.handofffence.testing.history;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Something that is known about a job, either from the test's own observations or from the
 * database. {@link HistoryChecker} collects these facts and checks them against each {@link Rule}.
 *
 * <p>The times of all facts are comparable, because PostgreSQL and the test processes run on one
 * machine. A component named {@code generation} is a lease generation.
 */
sealed interface Fact {

  /** The time of the observation. */
  Instant at();

  // Observed by the provider and the application; unaffected by crashes and restores

  /** An enqueue call returned the job ID {@code work} to the application. */
  record Enqueued(Instant at, UUID work, String key, Duration delay, @Nullable Instant deadline)
      implements Fact {}

  /** The store reported to the test that the job was canceled. */
  record Canceled(Instant at) implements Fact {}

  /**
   * An executor was invoked.
   *
   * @param hasPermit whether another session could see a permit of this worker for this attempt
   */
  record Invocation(Instant at, UUID worker, int attempt, boolean hasPermit) implements Fact {

    /**
     * Returns whether this invocation has the same worker and attempt number as {@code other}, and
     * started at the same time or later.
     */
    boolean isNotBefore(Invocation other) {
      return other.worker.equals(worker) && other.attempt == attempt && !other.at.isAfter(at);
    }
  }

  /**
   * The provider applied an effect.
   *
   * @param key the provider key that the executor sent
   * @param responseSent whether the worker may have received the response
   * @param startedAt when the calling executor started
   */
  record Effect(
      Instant at, UUID worker, int attempt, UUID key, boolean responseSent, Instant startedAt)
      implements Fact {

    /**
     * Returns whether the given handoff belongs to the same attempt and committed before this
     * effect.
     */
    boolean isAllowedBy(Handoff handoff) {
      return handoff.worker.equals(worker) && handoff.attempt == attempt && !handoff.at.isAfter(at);
    }
  }

  /** The job was committed after {@code earlier}, which has the same scope and ordering key. */
  record CommittedAfter(Instant at, UUID earlier) implements Fact {}

  /**
   * A job that was committed before this one with the same ordering key.
   *
   * @param at when that job finished or had its last effect, whichever is later; {@link
   *     Instant#MAX} if it is unfinished
   */
  record Predecessor(Instant at, UUID work) implements Fact {}

  /** An operator wrongly resolved the job as ruled out. */
  record WrongResolution(Instant at) implements Fact {}

  /** The test keeps no ledger, so the checker has only the store's own records to work with. */
  record NoLedger(Instant at) implements Fact {}

  /** A reconciler was called. */
  record Reconciliation(Instant at) implements Fact {}

  /** The store was restored to an earlier state. */
  record Restored(Instant at, Instant backupTime) implements Fact {}

  /** A worker of the previous release has ended the permit of this lease generation. */
  record PreviousRelease(Instant at, int generation) implements Fact {}

  /** Healthy workers and operators have had enough time to finish every job. */
  record Quiescent(Instant at) implements Fact {}

  // Read from the application's ledger

  /**
   * A handoff in the ledger.
   *
   * @param at the time of its commit
   */
  record Handoff(Instant at, UUID worker, int attempt) implements Fact {}

  /** A completion callback committed with the given final state and effect, in lowercase. */
  record Completion(Instant at, String state, String effect) implements Fact {}

  // Read from the store

  /**
   * A {@code work} row and its contract.
   *
   * @param isPurged whether retention has removed the job's payload, result and history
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
   * @param at when the job is due or, for a suspended job, when it was suspended
   */
  record Dispatch(
      Instant at,
      String state,
      int generation,
      boolean isAmbiguous,
      @Nullable Instant deadline,
      @Nullable Lease lease)
      implements Fact {}

  /**
   * A {@code permit} row.
   *
   * @param at when the permit was granted
   * @param epoch the epoch number of the permit or of its worker, whichever is lower. Including the
   *     worker's epoch lets the checker detect a claim by a worker that a rotation should have
   *     locked out
   * @param worker the worker that claimed the job; null if the store created the permit to record
   *     evidence of an effect
   * @param endedAt the time of the last state change; null while the permit is admitted
   */
  record Permit(
      Instant at,
      int generation,
      int attempt,
      int epoch,
      @Nullable UUID worker,
      String state,
      @Nullable Instant endedAt)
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

    boolean hasEndedBefore(Instant time) {
      return endedAt != null && endedAt.isBefore(time);
    }

    boolean hasEndedAfter(Instant time) {
      return endedAt != null && endedAt.isAfter(time);
    }
  }

  /**
   * What the worker of a claim declared about its provider.
   *
   * @param window the idempotency window; null unless the safety is {@code provider_keyed}
   */
  record Declared(Instant at, int generation, String safety, @Nullable Duration window)
      implements Fact {

    /** Whether an effect with an ambiguous outcome is safe to repeat. */
    boolean isRepeatable() {
      return safety.equals("idempotent") || safety.equals("provider_keyed");
    }

    boolean differsFrom(Declared other) {
      return !safety.equals(other.safety) || !Objects.equals(window, other.window);
    }
  }

  /** The job was enqueued after a failover, and no worker has reviewed it yet. */
  record AwaitsReview(Instant at) implements Fact {}

  /**
   * A {@code work_event} row, which is an entry in the job's history.
   *
   * @param event the type of the entry, such as {@code suspended}, or the name of a command, such
   *     as {@code retry}
   * @param actor who issued the command or reported the outcome; null for other events
   * @param code for a command, the resulting state or suspension reason
   */
  record Event(
      Instant at, String event, int generation, @Nullable String actor, @Nullable String code)
      implements Fact {

    /** Returns whether this event left the job in the given state. */
    boolean resultedIn(String state) {
      return state.equals(code);
    }

    /** Returns whether the event occurred in the given interval, including both ends. */
    boolean isBetween(Instant from, Instant until) {
      return !at.isBefore(from) && !at.isAfter(until);
    }
  }

  /**
   * An {@code outcome} row, which holds a report from a webhook, a reconciler or an attempt that no
   * longer owns the job.
   *
   * @param kind {@code applied}, {@code rejected}, {@code accepted} or {@code unanswered}
   * @param generation the lease generation of the attempt that the report concerns, or 0 if unknown
   * @param reference the provider's ID for the operation, if known
   */
  record Evidence(Instant at, String kind, int generation, @Nullable String reference)
      implements Fact {
    boolean is(String expected) {
      return kind.equals(expected);
    }
  }

  /** The provider has taken back the operation with this reference permanently. */
  record Reversal(Instant at, String reference) implements Fact {}

  /**
   * A success of a job whose stored effect is {@code yes}, whoever reported it.
   *
   * @param reference the provider's ID for the operation, if known
   */
  record CountedSuccess(Instant at, @Nullable String reference, boolean isByOperator)
      implements Fact {}

  /** A lookup found no effect. */
  record EmptyLookup(Instant at, Answer answer) implements Fact {

    /** The answers, starting with the one that permits the least. */
    enum Answer {
      NOT_FOUND,
      RULED_OUT,
      /** An operator's finding, or the provider's rejection or reversal. */
      DECISION
    }
  }

  /**
   * A claim whose last report says that it may have sent.
   *
   * @param at when the job was claimed
   */
  record Request(Instant at, int generation, boolean isAnswered) implements Fact {}

  /** A {@code handoff} row. */
  record HandoffRecord(Instant at, int generation) implements Fact {}

  /**
   * The handoff of a member of a batch, which permits no request. The record of its file does, and
   * counts as its {@link HandoffRecord}.
   */
  record MemberRecord(Instant at, int generation, boolean isInFile) implements Fact {}

  /** An expired lease was recovered, and its permit was settled with the given state. */
  record Recovered(Instant at, int generation, Instant claimedAt, String state) implements Fact {}

  /** The provider's final rejection finished the job. */
  record Rejected(Instant at) implements Fact {}

  /**
   * A failover that may have lost commits was detected.
   *
   * @param acknowledgedAt null until an operator has acknowledged it
   */
  record Failover(Instant at, @Nullable Instant acknowledgedAt) implements Fact {}

  /** A pause that matches the job began, and has not ended. */
  record Paused(Instant at) implements Fact {}

  /**
   * How much of a provider's limit was in use when one of the job's permits was granted.
   *
   * @param limit {@code concurrency} or {@code rate}
   * @param used the number of permits that counted toward the limit, including the new one
   * @param allowed the configured maximum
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
   * @param copies the number of jobs that the schedule enqueued for the time {@code planned}
   * @param next the schedule's next planned time
   * @param expectedNext the value that {@code next} should have, calculated from the number of
   *     enqueued and skipped runs
   */
  record Run(Instant at, Instant planned, int copies, Instant next, Instant expectedNext)
      implements Fact {}

  /** An attempt reported a pending outcome. */
  record Pending(Instant at) implements Fact {}

  /** The scope of the job was disabled. */
  record ScopeDisabled(Instant at) implements Fact {}

  /** The epoch with the given number became the store's current epoch. */
  record EpochActivated(Instant at, int epoch) implements Fact {}

  // Values that are part of the facts above

  /**
   * The lease in a {@code dispatch} row.
   *
   * @param worker the lease owner; null if a worker tried to claim a job that could no longer run,
   *     for example because its deadline had passed. In that case, the claim statement writes a
   *     lease without an owner and grants no permit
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
   * @param hasCallback whether a worker has declared a completion callback
   */
  record Contract(
      String safety,
      int maxAttempts,
      Duration retryInitial,
      Duration retryMaximum,
      double jitter,
      @Nullable Duration idempotencyWindow,
      Duration lease,
      Duration attemptTimeout,
      boolean hasCallback) {

    /** Returns the minimum time between a suspension and the first reconciler call. */
    Duration reconciliationDelay() {
      return lease.compareTo(retryInitial) < 0 ? retryInitial : lease;
    }

    /**
     * Returns the shortest allowed delay after attempt n. This is min(retryMaximum, retryInitial ×
     * 2^(n-1)), reduced by the largest possible jitter.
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
