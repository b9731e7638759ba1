package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.SCHEDULE_QUEUE;

import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Polls for due schedules, and decides in which order their scopes get a <em>turn</em>, in which a
 * batch of the scope's schedules is fired. Not thread-safe.
 */
final class ScopeTurns {
  /**
   * The delay before the next poll if a schedule cannot be fired now, for example because another
   * worker has locked it.
   */
  static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /** A scope whose turn takes this long must let the other scopes go first. */
  static final Duration SLOW_TURN = Duration.ofMillis(250);

  private static final int MAX_TURNS = 100;

  /** Takes a scope's turn. */
  interface Turn {
    /** Fires the scope's first due schedules in an order, and returns whether that was progress. */
    boolean take(long scopeKey, DueOrder order) throws SQLException;
  }

  private final StoreConnection dispatcher;
  private final Binds filter;
  private final Overtaking overtaking;
  private final BooleanSupplier shouldContinue;
  private final Turn turn;

  /** The number of turns in this round that have made progress. */
  private int taken;

  /** Creates an instance that shares {@code filter} with {@code turn}, and adds values to it. */
  ScopeTurns(
      StoreConnection dispatcher,
      Binds filter,
      Overtaking overtaking,
      BooleanSupplier shouldContinue,
      Turn turn) {
    this.dispatcher = dispatcher;
    this.filter = filter;
    this.overtaking = overtaking;
    this.shouldContinue = shouldContinue;
    this.turn = turn;
  }

  /**
   * Gives a turn to each scope of the schedules that have been due longest. If that is slow or
   * makes no progress, the scope is skipped for the rest of the round. A poll that has reached its
   * row limit is then repeated without the scope, whose schedules may have crowded out those of
   * other scopes.
   *
   * @return how long to wait before the next round, which is zero after any progress
   */
  Duration round() throws SQLException {
    Set<Long> skippedScopes = new HashSet<>();
    Duration delay = DueSql.LOOKAHEAD;
    taken = 0;
    boolean mayHideOthers = true;
    while (mayHideOthers && taken < MAX_TURNS && shouldContinue.getAsBoolean()) {
      Rows rows = poll(DueOrder.OLDEST, skippedScopes);
      for (Row row : rows) {
        delay = Collections.min(List.of(delay, isDue(row) ? RETRY_DELAY : untilDue(row)));
      }
      boolean isFull = rows.size() == DueOrder.OLDEST.pollLimit();
      boolean hasBacklog = isFull && isDue(rows.getLast());
      mayHideOthers = false;
      for (long scopeKey : dueScopes(rows)) {
        if (hasBacklog) {
          overtake();
        }
        long startedAt = System.nanoTime();
        if (!take(scopeKey, DueOrder.OLDEST)
            || System.nanoTime() - startedAt >= SLOW_TURN.toNanos()) {
          skippedScopes.add(scopeKey);
          mayHideOthers = isFull;
        }
      }
    }
    return taken > 0 ? Duration.ZERO : delay;
  }

  /**
   * Fires the schedules that should not wait for a backlog: the urgent ones, and those that have
   * become due after it.
   */
  private void overtake() throws SQLException {
    if (!shouldContinue.getAsBoolean() || !overtaking.tryStart()) {
      return;
    }
    filter.set(DueSql.RECENT_SECONDS, overtaking.recentSeconds());
    Rows urgent = poll(DueOrder.URGENT, Set.of());
    overtaking.found(urgent.isEmpty() ? 0 : -urgent.get(0).get(DueSql.SECONDS_UNTIL_DUE));
    for (long scopeKey : dueScopes(urgent)) {
      filter.set(DueSql.RECENT_SECONDS, overtaking.recentSeconds());
      take(scopeKey, DueOrder.URGENT);
    }
    for (long scopeKey : dueScopes(poll(DueOrder.NEWEST, Set.of()))) {
      take(scopeKey, DueOrder.NEWEST);
    }
    overtaking.end();
  }

  private boolean take(long scopeKey, DueOrder order) throws SQLException {
    boolean isProgress = shouldContinue.getAsBoolean() && turn.take(scopeKey, order);
    taken += isProgress ? 1 : 0;
    return isProgress;
  }

  private Rows poll(DueOrder order, Set<Long> skippedScopes) throws SQLException {
    return dispatcher.borrow(connection -> DueSql.poll(connection, order, filter, skippedScopes));
  }

  private static List<Long> dueScopes(Rows rows) {
    return rows.stream()
        .filter(ScopeTurns::isDue)
        .map(row -> row.get(SCHEDULE_QUEUE.SCOPE_KEY))
        .distinct()
        .toList();
  }

  private static boolean isDue(Row row) {
    return row.get(DueSql.SECONDS_UNTIL_DUE) <= 0;
  }

  private static Duration untilDue(Row row) {
    return Duration.ofMillis((long) Math.ceil(row.get(DueSql.SECONDS_UNTIL_DUE) * 1_000));
  }
}
