package dev.handofffence.internal.worker;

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
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes Work for the places that are free, in fair turns, and starts it. Also settles leases that
 * other workers have lost. For one thread.
 */
final class Claimer {

  /** Works of one trip. */
  private static final int BATCH = 200;

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Looks may cost a twentieth of the time. */
  private static final int LOOK_SHARE = 20;

  /** Attempts that have waited too long are handed back after this time at the latest. */
  static final long ROOM_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The part of a take's length that the next one waits for short attempts to end. */
  private static final int SHARE_OF_TAKE = 4;

  private static final long DAY_NANOS = TimeUnit.DAYS.toNanos(1);
  private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Engine engine;
  private final Attempts attempts;
  private final Registrations contracts;
  private final DispatchPoller dispatch;
  private final LostLeases lostLeases;
  private final FairScheduler turns;

  private long looksAt = System.nanoTime();
  private long recoversAt = looksAt;

  /** Whether there may be Work that no lane here knows of: only a look can tell. */
  private boolean needsLook;

  /** Whether a notification has come since the last take. */
  private boolean expectsWork;

  /** How long the last take took. */
  private long tookNanos;

  private boolean needsPlace;
  private @Nullable Duration nextDueIn;

  /**
   * Takes nothing yet.
   *
   * @param turns whose turn it is; no other thread uses it meanwhile
   */
  Claimer(Engine engine, FairScheduler turns) {
    WorkerConfig options = engine.parts().options();
    this.engine = engine;
    this.turns = turns;
    this.attempts = engine.parts().attempts();
    this.contracts = options.contracts();
    this.dispatch =
        new DispatchPoller(
            options.store(), engine.parts().rows(), row -> contracts.find(row) != null);
    this.lostLeases = new LostLeases(options.store());
  }

  /** Result of a call of {@link #claim}. */
  enum Found {
    /** There may be more. */
    WORK,
    /** No Work can be taken now. */
    NOTHING,
    /** There is Work, and no place for it. */
    NO_ROOM
  }

  /**
   * Takes Work once and starts it.
   *
   * @param most how many Works at most
   */
  Found claim(int most) throws SQLException {
    recover();
    needsPlace = !turns.isEmpty() && !mayWait(turns.nextContract());
    List<Attempt> taken = new ArrayList<>(BATCH); // adding needs no memory: what is held is started
    int reserved = attempts.reserve(Math.min(most, BATCH));
    try {
      if (reserved == 0 && (needsPlace || attempts.roomAhead() == 0)) {
        return Found.NO_ROOM;
      } else if (turns.isEmpty() || (!expectsWork && looksAt - System.nanoTime() <= 0)) {
        poll();
      }
      expectsWork = false;
      if (turns.isEmpty()) {
        return Found.NOTHING;
      }
      needsPlace = !mayWait(turns.nextContract());
      int places =
          Math.min(Math.min(most, BATCH), reserved + (needsPlace ? 0 : attempts.roomAhead()));
      if (places == 0) {
        return Found.NO_ROOM;
      }
      List<PartitionCursor> lanes = turns.next(contract -> mayWait(contract) != needsPlace);
      claim(lanes, places, taken);
      needsLook |= !taken.isEmpty() || lanes.stream().anyMatch(PartitionCursor::beginsMidway);
      return needsLook || !turns.isEmpty() ? Found.WORK : Found.NOTHING;
    } finally {
      attempts.start(taken, reserved);
      if (needsPlace && !taken.isEmpty()) {
        attempts.awaitAllPlaces(tookNanos / SHARE_OF_TAKE);
      }
    }
  }

  /** Tries the lanes that have run dry lately before it looks: a notification has come. */
  void expectWork() {
    if (turns.isEmpty()) {
      turns.expectWork();
      expectsWork = true;
      needsLook = true;
    }
  }

  /** Waits a moment for room, after {@link Found#NO_ROOM}. */
  void awaitRoom() {
    attempts.awaitRoom(needsPlace, ROOM_NANOS);
  }

  /** Returns how long until the next Work is due, as the last look saw it; a day when unknown. */
  long nanosUntilNextDue() {
    return nextDueIn == null ? DAY_NANOS : Math.min(DAY_NANOS, nextDueIn.toNanos());
  }

  private void claim(List<PartitionCursor> lanes, int places, List<Attempt> taken)
      throws SQLException {
    if (engine.tally().beginTake()) {
      try {
        hold(lanes, places, taken);
      } finally {
        engine.tally().endTake();
      }
    }
  }

  private void hold(List<PartitionCursor> lanes, int places, List<Attempt> taken)
      throws SQLException {
    long askedAt = System.nanoTime();
    int mostOfALane = (places + lanes.size() - 1) / lanes.size();
    List<ClaimedWork> works =
        engine
            .runtime()
            .inOneRoundTrip(c -> engine.parts().leases().claim(c, lanes, places, mostOfALane));
    tookNanos = System.nanoTime() - askedAt;
    turns.recordClaims(works, places, mostOfALane, tookNanos);
    for (ClaimedWork work : works) {
      ContractRow terms = terms(work.partition().contractKey());
      Registration<?, ?> contract = Objects.requireNonNull(contracts.find(terms));
      Attempt attempt = new Attempt(work, terms, contract, engine, askedAt);
      if (engine.hold(attempt)) {
        taken.add(attempt);
      } else {
        attempt.ends(Exit.POSTPONED, "earlier_attempt_still_runs", null);
        engine.ended(attempt);
      }
    }
  }

  private void poll() throws SQLException {
    long startedAt = System.nanoTime();
    PollResult look = engine.dispatcher().inOneRoundTrip(dispatch::poll);
    while (look.partitions().isEmpty() && !look.isComplete()) {
      look = engine.dispatcher().inOneRoundTrip(dispatch::poll);
    }
    long now = System.nanoTime();
    looksAt = now + Math.max(LOOK_NANOS, LOOK_SHARE * (now - startedAt));
    needsLook = false;
    nextDueIn = look.nextDueIn();
    turns.add(look.partitions());
  }

  /** Leases that ended without a report are settled by whichever worker finds them. */
  private void recover() throws SQLException {
    if (recoversAt - System.nanoTime() > 0) {
      return;
    }
    List<LostLease> overdue = engine.dispatcher().inOneRoundTrip(c -> dispatch.overdue(c, BATCH));
    if (!overdue.isEmpty()) {
      engine.runtime().inOneRoundTrip(c -> lostLeases.settle(c, overdue)).stream()
          .filter(Objects::nonNull)
          .forEach(engine.tally()::follows);
    }
    recoversAt = System.nanoTime() + (overdue.size() < BATCH ? RECOVERY_NANOS : 0);
  }

  /** Nothing waits in a pass: what was handed back at its end would be left for the next one. */
  private boolean mayWait(long contractKey) {
    return engine.isOfAHost() && Attempt.mayBeRepeated(terms(contractKey));
  }

  /** The look that found a lane has read its contract. */
  private ContractRow terms(long contractKey) {
    return Objects.requireNonNull(engine.parts().rows().find(contractKey));
  }
}
