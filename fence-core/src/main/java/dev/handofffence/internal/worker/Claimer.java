package dev.handofffence.internal.worker;

import dev.handofffence.Provider;
import dev.handofffence.internal.dispatch.ClaimBatch;
import dev.handofffence.internal.dispatch.ClaimedWork;
import dev.handofffence.internal.dispatch.ContractRow;
import dev.handofffence.internal.dispatch.DispatchPoller;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.dispatch.LostLease;
import dev.handofffence.internal.dispatch.LostLeases;
import dev.handofffence.internal.dispatch.PartitionCursor;
import dev.handofffence.internal.dispatch.PollResult;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Claims jobs round-robin for the free slots, starts them, and recovers expired leases. Not
 * thread-safe.
 */
final class Claimer {

  /** The maximum number of jobs per round trip. */
  private static final int MAX_BATCH_SIZE = 200;

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A busy worker spends at most about 1/20 of its time polling. */
  private static final int POLL_COST_FACTOR = 20;

  /** The maximum wait between checks for overdue prefetched claims. */
  static final long SLOT_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The next claim waits for short attempts for up to 1/4 of the last claim's duration. */
  private static final int BATCH_WAIT_DIVISOR = 4;

  private static final long DAY_NANOS = TimeUnit.DAYS.toNanos(1);
  private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Engine engine;
  private final Attempts attempts;
  private final Registrations contracts;
  private final DispatchPoller poller;
  private final LostLeases lostLeases;
  private final FairScheduler scheduler;
  private final FlowWaits waits;

  private long nextPollAt = System.nanoTime();
  private long nextRecoveryAt = nextPollAt;

  /** Whether jobs may exist in partitions that the scheduler does not know. */
  private boolean needsPoll;

  /** Whether a notification has arrived since the last claim. */
  private boolean expectsWork;

  /** The duration of the last claim query. */
  private long lastClaimNanos;

  private boolean needsSlot;
  private boolean hasDeclaredProviders;
  private @Nullable Duration nextDueIn;

  Claimer(Engine engine, FairScheduler scheduler) {
    WorkerConfig config = engine.context().config();
    this.engine = engine;
    this.scheduler = scheduler;
    this.waits = engine.waits();
    scheduler.skipWhile(waits::isWaiting);
    this.attempts = engine.context().attempts();
    this.contracts = config.contracts();
    this.poller =
        new DispatchPoller(
            config.store(), engine.context().rows(), row -> contracts.find(row) != null);
    this.lostLeases = new LostLeases(config.store());
  }

  enum ClaimStatus {
    /** More jobs may be due. */
    WORK,
    /** No job can be claimed now. */
    NOTHING,
    /** No slot is available. */
    NO_CAPACITY
  }

  /** Claims and starts one batch of up to {@code max} jobs. */
  ClaimStatus claim(int max) throws SQLException {
    declareProviders();
    recover();
    waits.refresh(System.nanoTime());
    needsSlot = !scheduler.isEmpty() && !canPrefetch(scheduler.nextContract());
    List<Attempt> claimed =
        new ArrayList<>(MAX_BATCH_SIZE); // presized: add() must not run out of memory
    int reserved = attempts.reserve(Math.min(max, MAX_BATCH_SIZE));
    try {
      if (reserved == 0 && (needsSlot || attempts.prefetchCapacity() == 0)) {
        return ClaimStatus.NO_CAPACITY;
      } else if (scheduler.isEmpty() || (!expectsWork && nextPollAt - System.nanoTime() <= 0)) {
        poll();
      }
      expectsWork = false;
      if (scheduler.isEmpty()) {
        return ClaimStatus.NOTHING;
      }
      needsSlot = !canPrefetch(scheduler.nextContract());
      int slots =
          Math.min(
              Math.min(max, MAX_BATCH_SIZE),
              reserved + (needsSlot ? 0 : attempts.prefetchCapacity()));
      if (slots == 0) {
        return ClaimStatus.NO_CAPACITY;
      }
      List<PartitionCursor> partitions =
          scheduler.next(contract -> canPrefetch(contract) != needsSlot);
      claim(partitions, slots, claimed);
      needsPoll |=
          !claimed.isEmpty() || partitions.stream().anyMatch(PartitionCursor::isAfterStart);
      return needsPoll || !scheduler.isEmpty() ? ClaimStatus.WORK : ClaimStatus.NOTHING;
    } finally {
      attempts.start(claimed, reserved);
      if (needsSlot && !claimed.isEmpty()) {
        attempts.awaitAllSlots(lastClaimNanos / BATCH_WAIT_DIVISOR);
      }
    }
  }

  /** After a notification, tries recently emptied partitions before polling. */
  void expectWork() {
    if (scheduler.isEmpty()) {
      scheduler.expectWork();
      expectsWork = true;
      needsPoll = true;
    }
  }

  /** Whether this worker declares a schedule, or {@link #recover} has seen one. Thread-safe. */
  boolean hasSchedules() {
    return poller.hasSchedules() || engine.context().config().scheduler().hasDeclarations();
  }

  /**
   * Returns whether any schedule exists. Reuses the recovery query that precedes the first claim.
   */
  boolean findSchedules() throws SQLException {
    recover();
    if (hasSchedules()) {
      nextRecoveryAt = System.nanoTime(); // a missed run may already be past its idempotency window
    }
    return hasSchedules();
  }

  void awaitCapacity() {
    attempts.awaitCapacity(needsSlot, SLOT_WAIT_NANOS);
  }

  /** Returns the time until the next job is due or a flow control wait ends, at most one day. */
  long nanosUntilNextDue() {
    long max = Math.min(DAY_NANOS, waits.nanosUntilNext(System.nanoTime()));
    return nextDueIn == null ? max : Math.min(max, nextDueIn.toNanos());
  }

  /**
   * Waits briefly if jobs are limited by this engine's own attempts. Returns whether to claim
   * again.
   */
  boolean awaitOwnAttempts() {
    return waits.isLimited()
        && (!engine.stats().open().awaitNone(SLOT_WAIT_NANOS) || waits.hasReleases());
  }

  private void declareProviders() throws SQLException {
    if (!hasDeclaredProviders) {
      for (Map.Entry<String, Provider> each : contracts.providers().entrySet()) {
        engine
            .runtime()
            .inOneRoundTrip(
                c -> {
                  engine.context().leases().declare(c, each.getKey(), each.getValue());
                  return true;
                });
      }
      hasDeclaredProviders = true;
    }
  }

  private void claim(List<PartitionCursor> partitions, int slots, List<Attempt> claimed)
      throws SQLException {
    if (engine.stats().beginClaim()) {
      try {
        claimBatch(partitions, slots, claimed);
      } finally {
        engine.stats().endClaim();
      }
    }
  }

  private void claimBatch(List<PartitionCursor> partitions, int slots, List<Attempt> claimed)
      throws SQLException {
    long sentAt = System.nanoTime();
    int maxPerPartition = (slots + partitions.size() - 1) / partitions.size();
    ClaimBatch batch =
        engine
            .runtime()
            .inOneRoundTrip(
                c -> engine.context().leases().claim(c, partitions, slots, maxPerPartition));
    lastClaimNanos = System.nanoTime() - sentAt;
    if (batch.allotments().isEmpty()) {
      scheduler.recordClaims(batch.jobs(), slots, maxPerPartition, lastClaimNanos);
    } else {
      scheduler.recordAllottedClaims(batch, lastClaimNanos);
      for (int i = 0; i < partitions.size(); i++) {
        waits.record(
            partitions.get(i).partition(), batch.allotments().get(i), sentAt + lastClaimNanos);
      }
    }
    for (ClaimedWork work : batch.jobs()) {
      ContractRow contractRow = contractRow(work.partition().contractKey());
      Registration<?, ?> contract = Objects.requireNonNull(contracts.find(contractRow));
      Attempt attempt = new Attempt(work, contractRow, contract, engine, sentAt);
      if (engine.track(attempt)) {
        claimed.add(attempt);
      } else {
        attempt.setOutcome(Exit.POSTPONED, "earlier_attempt_running", null);
        engine.ended(attempt);
      }
    }
  }

  private void poll() throws SQLException {
    long startedAt = System.nanoTime();
    PollResult poll = engine.dispatcher().inOneRoundTrip(poller::poll);
    while (!poll.isComplete() && poll.partitions().stream().allMatch(waits::isWaiting)) {
      scheduler.add(poll.partitions());
      poll = engine.dispatcher().inOneRoundTrip(poller::poll);
    }
    long now = System.nanoTime();
    nextPollAt = now + Math.max(POLL_NANOS, POLL_COST_FACTOR * (now - startedAt));
    needsPoll = false;
    nextDueIn = poll.nextDueIn();
    scheduler.add(poll.partitions());
  }

  /** Recovers the expired leases of any worker, at most once a second unless there is a backlog. */
  private void recover() throws SQLException {
    if (nextRecoveryAt - System.nanoTime() > 0) {
      return;
    }
    List<LostLease> overdue =
        engine.dispatcher().inOneRoundTrip(c -> poller.overdue(c, MAX_BATCH_SIZE));
    if (!overdue.isEmpty()) {
      engine.runtime().inOneRoundTrip(c -> lostLeases.settle(c, overdue)).stream()
          .filter(Objects::nonNull)
          .forEach(engine.stats()::recordTransition);
    }
    nextRecoveryAt = System.nanoTime() + (overdue.size() < MAX_BATCH_SIZE ? RECOVERY_NANOS : 0);
  }

  /**
   * {@code runOnce} never prefetches: a released job might have to wait for the next run. A
   * provider's jobs are not prefetched, because they would use up its limits and then start
   * together.
   */
  private boolean canPrefetch(long contractKey) {
    return engine.isBackground()
        && !waits.hasProvider(contractKey)
        && !contracts.providers().containsKey(contractRow(contractKey).name());
  }

  /** The poll that found the partition has cached its contract. */
  private ContractRow contractRow(long contractKey) {
    return Objects.requireNonNull(engine.context().rows().find(contractKey));
  }
}
