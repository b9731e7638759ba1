package dev.handofffence.testing.history;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One thing that is known about a Work. All moments are of one machine's clock, which the server
 * and the processes share.
 */
sealed interface Fact {

  /** When it happened. */
  Instant at();

  // ---------------------------------------------------------------- what the provider and the
  // application saw. No crash and no restore of the store takes it back.

  /**
   * The application was told that its command is accepted.
   *
   * @param work the Work that the answer named
   * @param command scope and command id
   */
  record Enqueued(Instant at, UUID work, String command, Duration delay, @Nullable Instant deadline)
      implements Fact {}

  /** An operator or the application was told that the Work is canceled. */
  record Canceled(Instant at) implements Fact {}

  /**
   * An executor began.
   *
   * @param isPermitted whether another session could see a permit of this worker for this attempt
   */
  record Invocation(Instant at, UUID worker, int attempt, boolean isPermitted) implements Fact {

    /** Whether the other one is of the same worker and attempt, and not a later one. */
    boolean isNotBefore(Invocation other) {
      return other.worker.equals(worker) && other.attempt == attempt && !other.at.isAfter(at);
    }
  }

  /**
   * The provider did what it was asked for.
   *
   * @param key the idempotency key that came with the call
   * @param isAnswered whether the worker may have heard of it
   * @param begunAt when the executor began that made the call
   */
  record Effect(Instant at, UUID worker, int attempt, UUID key, boolean isAnswered, Instant begunAt)
      implements Fact {

    boolean isAllowedBy(Handoff handoff) {
      return handoff.worker.equals(worker) && handoff.attempt == attempt && !handoff.at.isAfter(at);
    }
  }

  /** A reconciler was asked about the Work. */
  record Reconciliation(Instant at) implements Fact {}

  /** The store was put back to an earlier state. Its rows of the time between are gone. */
  record Restored(Instant at, Instant stateOf) implements Fact {}

  /** Healthy workers and operators had the time to bring every Work to its end. */
  record AtRest(Instant at) implements Fact {}

  // ---------------------------------------------------------------- what the application's ledger
  // says.

  /**
   * A handoff in the ledger.
   *
   * @param at the time of its commit
   */
  record Handoff(Instant at, UUID worker, int attempt) implements Fact {}

  /**
   * The application has written down that it was told of an end.
   *
   * @param state how the Work had ended
   */
  record Completion(Instant at, String state) implements Fact {}

  // ---------------------------------------------------------------- what the store says.

  /**
   * The row of {@code work}, and its contract.
   *
   * @param isForgotten whether retention has taken everything but the identity
   */
  record Work(Instant at, Contract contract, boolean isForgotten) implements Fact {}

  /** The Work failed or was canceled. */
  record Finished(Instant at, String state) implements Fact {

    boolean isCanceled() {
      return state.equals("canceled");
    }
  }

  /**
   * The row of {@code dispatch}.
   *
   * @param at due since or from then on; suspended since
   */
  record Dispatch(
      Instant at,
      String state,
      int epoch,
      int generation,
      boolean isInDoubt,
      @Nullable Instant deadline,
      @Nullable Lease lease)
      implements Fact {}

  /**
   * A row of {@code permit}.
   *
   * @param epoch that of the permit or that of its worker, whichever is older
   * @param worker null when it was made from evidence
   * @param settledAt when it got its state, for the last time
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

    boolean is(String wanted) {
      return state.equals(wanted);
    }

    boolean isOf(UUID owner, int number) {
      return owner.equals(worker) && attempt == number;
    }

    boolean isOf(Dispatch row) {
      return generation == row.generation
          && row.state.equals("leased")
          && row.lease != null
          && Objects.equals(row.lease.worker, worker);
    }

    boolean isSettledBefore(Instant moment) {
      return settledAt != null && settledAt.isBefore(moment);
    }

    boolean isSettledAfter(Instant moment) {
      return settledAt != null && settledAt.isAfter(moment);
    }
  }

  /**
   * A row of {@code work_event}.
   *
   * @param actor the person or reconciler that decided; null for a worker's entry
   */
  record Event(Instant at, String event, int generation, @Nullable String actor) implements Fact {}

  /** The scope of the Work was disabled. */
  record Disabled(Instant at) implements Fact {}

  /** An epoch became the active one. */
  record Activated(Instant at, int epoch) implements Fact {}

  // ---------------------------------------------------------------- parts of them

  /**
   * The lease in a row of {@code dispatch}.
   *
   * @param worker null when the Work was taken too late: no worker runs it, and it ends next
   */
  record Lease(@Nullable UUID worker, Instant from, Instant until) {

    boolean isHeld() {
      return worker != null;
    }

    boolean isLongerThan(Duration most) {
      return until.isAfter(from.plus(most));
    }
  }

  /**
   * A row of {@code contract}.
   *
   * @param plan when each attempt is due, counted from acceptance; empty without an attempt plan
   * @param isTold whether the application wants to be told of the end
   */
  record Contract(
      String safety,
      int maxAttempts,
      Duration retryInitial,
      Duration retryMaximum,
      @Nullable Duration maxAge,
      List<Duration> plan,
      Duration lease,
      Duration longestLease,
      boolean isTold) {

    /** Whether an effect with an unknown outcome may simply be repeated. */
    boolean isRepeatable() {
      return safety.equals("idempotent") || safety.equals("provider_keyed");
    }

    Duration pauseBeforeQuestions() {
      return lease.compareTo(retryInitial) < 0 ? retryInitial : lease;
    }

    /** min(maximum, initial × 2^(n-1)) after attempt n. */
    Duration delayAfter(int attempt) {
      Duration delay = retryInitial;
      for (int n = 1; n < attempt && delay.compareTo(retryMaximum) < 0; n++) {
        delay = delay.multipliedBy(2);
      }
      return delay.compareTo(retryMaximum) < 0 ? delay : retryMaximum;
    }
  }
}
