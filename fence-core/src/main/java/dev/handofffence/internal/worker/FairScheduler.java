package dev.handofffence.internal.worker;

import dev.handofffence.internal.dispatch.ClaimedWork;
import dev.handofffence.internal.dispatch.Partition;
import dev.handofffence.internal.dispatch.PartitionCursor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Whose turn it is. The backlogs that are known to have Work give one after the other: a backlog is
 * the Work of one contract in one scope, of which the most urgent lane goes first. For one thread.
 *
 * <p>The worker remembers how far it has come in a lane, so that a take does not pass what was
 * taken before and is not cleaned away yet.
 */
final class FairScheduler {

  /** Lanes of one take. */
  private static final int MOST_LANES = 8;

  /** Acceptances may commit late: now and then a take begins a second earlier. */
  private static final long STEP_BACK_MICROS = TimeUnit.SECONDS.toMicros(1);

  private static final long STEP_BACK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Work that was handed back keeps its time: once a second a take begins at the start. */
  private static final long RESTART_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Takes from the start of a lane may cost a hundredth of the time. */
  private static final int RESTART_SHARE = 100;

  private final LongSupplier nanos;
  private final Map<Key, Backlog> backlogs = new HashMap<>();
  private final ArrayDeque<Backlog> order = new ArrayDeque<>();
  private final List<Backlog> asked = new ArrayList<>(MOST_LANES);

  /** Lanes that have run dry, the last one first: where new Work is likely. */
  private final ArrayDeque<Position> dry = new ArrayDeque<>(MOST_LANES + 1);

  private long restartPause = RESTART_NANOS;
  private boolean restarts;

  /**
   * Knows no lane yet.
   *
   * @param nanos as {@link System#nanoTime()}
   */
  FairScheduler(LongSupplier nanos) {
    this.nanos = nanos;
  }

  private record Key(long contractKey, long scopeKey) {}

  /** One contract in one scope. */
  private static final class Backlog {

    final Key key;
    final TreeMap<Short, Position> lanes = new TreeMap<>();
    int given;

    Backlog(Key key) {
      this.key = key;
    }

    Position first() {
      return lanes.firstEntry().getValue();
    }
  }

  /** How far the worker has come in a lane. */
  private static final class Position {

    final Partition lane;
    long reached = PartitionCursor.FIRST;
    long restartedAt;
    long steppedBackAt;

    Position(Partition lane, long now) {
      this.lane = lane;
      this.restartedAt = now;
      this.steppedBackAt = now;
    }
  }

  boolean isEmpty() {
    return order.isEmpty();
  }

  /** Returns the contract whose turn it is; there must be one. */
  long nextContract() {
    return order.getFirst().key.contractKey;
  }

  /** Adds what a look has found; backlogs that were not known go first, the most urgent before. */
  void add(List<Partition> found) {
    List<Backlog> added = new ArrayList<>();
    for (Partition lane : found) {
      Backlog backlog = backlog(lane, added);
      backlog.lanes.computeIfAbsent(lane.rank(), rank -> new Position(lane, nanos.getAsLong()));
    }
    added.sort(Comparator.comparingInt(backlog -> backlog.first().lane.rank()));
    Collections.reverse(added);
    added.forEach(order::addFirst);
  }

  /** Adds the lanes that have run dry lately: a notification says that there may be Work. */
  void expectWork() {
    for (Position position : dry) {
      backlog(position.lane, order).lanes.putIfAbsent(position.lane.rank(), position);
    }
    dry.clear();
  }

  /** Returns the backlog of a lane; a new one is added to these. */
  private Backlog backlog(Partition lane, Collection<Backlog> added) {
    return backlogs.computeIfAbsent(
        new Key(lane.contractKey(), lane.scopeKey()),
        key -> {
          Backlog backlog = new Backlog(key);
          added.add(backlog);
          return backlog;
        });
  }

  /**
   * Returns the lanes of the next take, all of one contract's kind; {@link #recordClaims} says what
   * became of it.
   *
   * @param isOfThisKind whether a contract may be taken from together with the first one
   */
  List<PartitionCursor> next(LongPredicate isOfThisKind) {
    asked.clear();
    restarts = false;
    List<PartitionCursor> lanes = new ArrayList<>(MOST_LANES);
    for (Backlog backlog : order) {
      if (asked.size() == MOST_LANES || !isOfThisKind.test(backlog.key.contractKey)) {
        break;
      }
      asked.add(backlog);
      lanes.add(new PartitionCursor(backlog.first().lane, start(backlog.first())));
    }
    return lanes;
  }

  private long start(Position position) {
    long now = nanos.getAsLong();
    if (position.reached == PartitionCursor.FIRST || now - position.restartedAt >= restartPause) {
      position.restartedAt = now;
      restarts = true;
      return PartitionCursor.FIRST;
    } else if (now - position.steppedBackAt >= STEP_BACK_NANOS) {
      position.steppedBackAt = now;
      return position.reached - STEP_BACK_MICROS;
    }
    return position.reached;
  }

  /**
   * Takes note of what the lanes gave. One that gave all it was asked for goes to the end. One that
   * gave less has run dry, and is forgotten until a look finds it again. One that was not reached,
   * since the places ran out before it, keeps its turn.
   *
   * @param places how many Works were asked for
   * @param mostOfALane how many of one lane at most
   * @param tookNanos how long the take took
   */
  void recordClaims(List<ClaimedWork> taken, int places, int mostOfALane, long tookNanos) {
    taken.forEach(this::count);
    if (restarts) {
      restartPause = Math.max(RESTART_NANOS, RESTART_SHARE * tookNanos);
    }
    boolean ranOut = taken.size() >= places;
    int reached = asked.size();
    while (ranOut && reached > 0 && asked.get(reached - 1).given == 0) {
      reached--;
    }
    int left = places;
    for (Backlog backlog : asked.subList(0, reached)) {
      order.removeFirst();
      if (backlog.given < Math.min(mostOfALane, left)) {
        rest(backlog.lanes.pollFirstEntry().getValue());
      }
      left -= backlog.given;
      backlog.given = 0;
      if (backlog.lanes.isEmpty()) {
        backlogs.remove(backlog.key);
      } else {
        order.addLast(backlog);
      }
    }
  }

  private void rest(Position position) {
    dry.addFirst(position);
    if (dry.size() > MOST_LANES) {
      dry.removeLast();
    }
  }

  private void count(ClaimedWork work) {
    for (Backlog backlog : asked) {
      Position position = backlog.first();
      if (position.lane.equals(work.partition())) {
        backlog.given++;
        position.reached = Math.max(position.reached, work.dueAt());
      }
    }
  }
}
