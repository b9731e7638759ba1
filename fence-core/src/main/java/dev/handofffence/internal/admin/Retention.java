package dev.handofffence.internal.admin;

import static dev.handofffence.internal.admin.RetentionSql.KEYS;
import static dev.handofffence.internal.admin.RetentionSql.WORK;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.RetentionResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Applies a retention policy in three phases: it deletes the records of workers that no longer send
 * heartbeats, purges finished jobs, and deletes expired tombstones (the keys of purged jobs). Each
 * batch of rows is a separate transaction.
 */
final class Retention {
  private static final int BATCH_SIZE = 1_000;
  private static final UUID MIN_ID = new UUID(0, 0);

  private final DataSource dataSource;

  /**
   * The position at which each incomplete purge resumes. If every call started from the beginning,
   * a purge with a time limit might never reach the last scopes.
   */
  private final Map<RetentionPolicy, Cursor> cursors = new ConcurrentHashMap<>();

  Retention(DataSource dataSource) {
    this.dataSource = dataSource;
  }

  RetentionResult purge(RetentionPolicy policy, Duration maxTime) {
    Objects.requireNonNull(policy, "policy");
    if (maxTime.isNegative()) {
      throw Arguments.invalid("maxTime must not be negative, but was " + Arguments.format(maxTime));
    }
    return AutocommitConnection.with(
        dataSource, "Retention", connection -> new Purge(connection, policy).run(maxTime));
  }

  private enum Phase {
    WORKERS,
    JOBS,
    EXPIRED_KEYS,
    DONE
  }

  /** The position of a purge. Jobs and keys are visited in order of scope key and job ID. */
  private record Cursor(Phase phase, long scopeKey, UUID workId) {
    static Cursor startOf(Phase phase) {
      return new Cursor(phase, Long.MIN_VALUE, MIN_ID);
    }

    /**
     * Returns the position after a batch.
     *
     * @param scope the scope of the batch, or null if no scopes remain
     * @param lastId the last job of the batch, or null if the scope has no more jobs
     */
    Cursor advance(@Nullable Long scope, @Nullable UUID lastId, Phase nextPhase) {
      if (scope != null && lastId != null) {
        return new Cursor(phase, scope, lastId);
      }
      return scope == null || scope == Long.MAX_VALUE
          ? startOf(nextPhase)
          : new Cursor(phase, scope + 1, MIN_ID);
    }
  }

  /** One call of {@link #purge}, with its running totals. */
  private final class Purge {
    private final Connection connection;
    private final RetentionPolicy policy;
    private long examined;
    private long jobs;
    private long keys;
    private long commands;
    private long workers;

    Purge(Connection connection, RetentionPolicy policy) {
      this.connection = connection;
      this.policy = policy;
    }

    RetentionResult run(Duration maxTime) throws SQLException {
      long start = System.nanoTime();
      Cursor cursor =
          Objects.requireNonNullElse(cursors.remove(policy), Cursor.startOf(Phase.WORKERS));
      do {
        cursor =
            switch (cursor.phase()) {
              case WORKERS -> removeWorkers(cursor);
              case JOBS -> removeJobs(cursor);
              case EXPIRED_KEYS -> removeKeys(cursor);
              case DONE -> cursor;
            };
      } while (cursor.phase() != Phase.DONE
          && System.nanoTime() - start < TimeUnit.NANOSECONDS.convert(maxTime)
          && !Thread.currentThread().isInterrupted());
      boolean complete = cursor.phase() == Phase.DONE;
      if (!complete) {
        cursors.put(policy, cursor);
      }
      return new RetentionResult(examined, jobs, keys, commands, workers, complete);
    }

    private Cursor removeWorkers(Cursor cursor) throws SQLException {
      int removed =
          call(RetentionSql.REMOVE_WORKERS, binds(policy.work(), cursor))
              .get(RetentionSql.REMOVED_WORKERS);
      workers += removed;
      return removed == BATCH_SIZE ? cursor : Cursor.startOf(Phase.JOBS);
    }

    private Cursor removeJobs(Cursor cursor) throws SQLException {
      String[] states =
          policy.states().stream()
              .map(state -> state.name().toLowerCase(Locale.ROOT))
              .toArray(String[]::new);
      Row batch =
          call(
              RetentionSql.REMOVE_WORK,
              binds(policy.work(), cursor).set(RetentionSql.STATES, states));
      examined += batch.get(WORK.EXAMINED);
      jobs += batch.get(WORK.REMOVED);
      return cursor.advance(batch.get(WORK.SCOPE), batch.get(WORK.LAST_WORK), Phase.EXPIRED_KEYS);
    }

    private Cursor removeKeys(Cursor cursor) throws SQLException {
      Row batch = call(RetentionSql.REMOVE_KEYS, binds(policy.keys(), cursor));
      examined += batch.get(KEYS.EXAMINED);
      keys += batch.get(KEYS.REMOVED);
      commands += batch.get(KEYS.REMOVED_COMMANDS);
      return cursor.advance(batch.get(KEYS.SCOPE), batch.get(KEYS.LAST_WORK), Phase.DONE);
    }

    private Row call(Statement function, Binds binds) throws SQLException {
      return RoundTrip.query(connection, function, binds).get(0);
    }

    private static Binds binds(Duration ttl, Cursor cursor) {
      return new Binds()
          .set(RetentionSql.TTL_SECONDS, ttl.toSeconds())
          .set(RetentionSql.MAX_ROWS, BATCH_SIZE)
          .set(RetentionSql.FROM_SCOPE, cursor.scopeKey())
          .set(RetentionSql.AFTER_WORK, cursor.workId());
    }
  }
}
