package dev.handofffence.internal.operations.admin;

import static dev.handofffence.internal.operations.admin.RetentionSql.JOB_BATCH;
import static dev.handofffence.internal.operations.admin.RetentionSql.KEY_BATCH;
import static dev.handofffence.internal.store.ScopedSql.NO_WORK;

import dev.handofffence.generated.Tables;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.RetentionResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a retention policy in four phases: it deletes the records of workers that no longer send
 * heartbeats, purges finished jobs, deletes expired tombstones (the keys of purged jobs), and
 * deletes old operator commands. Each batch of rows is a separate transaction.
 */
final class Retention {
  private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

  private static final int BATCH_SIZE = 1_000;

  private final DataSource dataSource;

  /**
   * The position at which each incomplete purge resumes. If every call started from the beginning,
   * a purge with a time limit might never reach the last jobs.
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
    COMMANDS,
    DONE
  }

  /**
   * The position of a purge. Jobs and keys are visited in order of contract name and job ID. A
   * batch starts after {@code workId}, which is {@code NO_WORK}, the lowest ID, at the start of a
   * contract.
   */
  private record Cursor(Phase phase, String contract, UUID workId) {

    static Cursor startOf(Phase phase) {
      return new Cursor(phase, "", NO_WORK);
    }
  }

  /** One call of {@link #purge}, with its running totals. */
  private final class Purge {
    private final Connection connection;
    private final RetentionPolicy policy;
    private final NavigableSet<String> contracts = new TreeSet<>();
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
      RoundTrip.execute(
          connection,
          Script.of(RetentionSql.RECORD_PURGE),
          new Binds().set(RetentionSql.POLICY, policy.toString()));
      RoundTrip.query(connection, RetentionSql.CONTRACT_NAMES)
          .forEach(row -> contracts.add(row.get(Tables.CONTRACT.NAME)));
      // Warn when a purge starts, but not each time that it resumes.
      if (!cursors.containsKey(policy)) {
        policy.contracts().keySet().stream()
            .filter(name -> !contracts.contains(name))
            .forEach(name ->
                LOG.warn(
                    "The retention policy names the unknown contract {}, so no contract without a policy of its own is purged earlier than that one",
                    name));
      }
      Cursor cursor =
          Objects.requireNonNullElse(cursors.remove(policy), Cursor.startOf(Phase.WORKERS));
      do {
        cursor =
            switch (cursor.phase()) {
              case WORKERS -> removeWorkers(cursor);
              case JOBS -> removeJobs(cursor);
              case EXPIRED_KEYS -> removeKeys(cursor);
              case COMMANDS -> removeCommands(cursor);
              case DONE -> cursor;
            };
      } while (cursor.phase() != Phase.DONE
          && System.nanoTime() - start < TimeUnit.NANOSECONDS.convert(maxTime)
          && !Thread.currentThread().isInterrupted());
      boolean complete = cursor.phase() == Phase.DONE;
      if (!complete) {
        cursors.put(policy, cursor);
      }
      return new Views.RetentionResult(examined, jobs, keys, commands, workers, complete);
    }

    private Cursor removeWorkers(Cursor cursor) throws SQLException {
      int removed =
          call(RetentionSql.REMOVE_WORKERS, binds(policy.work(), cursor))
              .get(RetentionSql.REMOVED_WORKERS);
      workers += removed;
      return removed == BATCH_SIZE ? cursor : contractAfter("", Phase.JOBS);
    }

    /** Returns the start of the next contract, or of the next phase if there is none. */
    private Cursor contractAfter(String contract, Phase phase) {
      String next = contracts.higher(contract);
      if (next != null) {
        return new Cursor(phase, next, NO_WORK);
      }
      return phase == Phase.JOBS
          ? contractAfter("", Phase.EXPIRED_KEYS)
          : Cursor.startOf(Phase.COMMANDS);
    }

    /**
     * Returns the position after a batch.
     *
     * @param lastId the batch's last job; null if the contract has no more jobs
     */
    private Cursor advance(Cursor cursor, @Nullable UUID lastId) {
      return lastId == null
          ? contractAfter(cursor.contract(), cursor.phase())
          : new Cursor(cursor.phase(), cursor.contract(), lastId);
    }

    private RetentionPolicy policyAt(Cursor cursor) {
      RetentionPolicy own = policy.contracts().get(cursor.contract());
      return own != null ? own : generalPolicy();
    }

    /**
     * Guards against a misspelled contract name. If "chrage-card" is to be kept for ten years, the
     * real "charge-card" must not be purged after the general period. So while the policy names an
     * unknown contract, the general period is raised to that contract's periods.
     */
    private RetentionPolicy generalPolicy() {
      Duration work = policy.work();
      Duration keys = policy.keys();
      for (var each : policy.contracts().entrySet()) {
        if (!contracts.contains(each.getKey())) {
          work = Collections.max(List.of(work, each.getValue().work()));
          keys = Collections.max(List.of(keys, each.getValue().keys()));
        }
      }
      return RetentionPolicy.of(work, keys);
    }

    /**
     * Deletes a batch of operator commands, which are kept as long as the keys of any contract. The
     * last batch also deletes acknowledged foreign operations of that age, and records that the
     * purge is complete.
     */
    private Cursor removeCommands(Cursor cursor) throws SQLException {
      Duration ttl = policy.keys();
      for (RetentionPolicy each : policy.contracts().values()) {
        ttl = Collections.max(List.of(ttl, each.keys()));
      }
      int removed =
          call(RetentionSql.REMOVE_COMMANDS, binds(ttl, cursor)).get(RetentionSql.REMOVED_COMMANDS);
      commands += removed;
      return removed == BATCH_SIZE ? cursor : Cursor.startOf(Phase.DONE);
    }

    private Cursor removeJobs(Cursor cursor) throws SQLException {
      Row batch = call(RetentionSql.REMOVE_WORK, binds(policyAt(cursor).work(), cursor));
      examined += batch.get(JOB_BATCH.EXAMINED);
      jobs += batch.get(JOB_BATCH.REMOVED);
      return advance(cursor, batch.get(JOB_BATCH.LAST_WORK));
    }

    private Cursor removeKeys(Cursor cursor) throws SQLException {
      Row batch = call(RetentionSql.REMOVE_KEYS, binds(policyAt(cursor).keys(), cursor));
      examined += batch.get(KEY_BATCH.EXAMINED);
      keys += batch.get(KEY_BATCH.REMOVED);

      return advance(cursor, batch.get(KEY_BATCH.LAST_WORK));
    }

    private Row call(Statement function, Binds binds) throws SQLException {
      return RoundTrip.query(connection, function, binds).get(0);
    }

    private static Binds binds(Duration ttl, Cursor cursor) {
      return new Binds()
          .set(RetentionSql.TTL_SECONDS, ttl.toSeconds())
          .set(RetentionSql.MAX_ROWS, BATCH_SIZE)
          .set(RetentionSql.CONTRACT, cursor.contract())
          .set(RetentionSql.AFTER_WORK, cursor.workId());
    }
  }
}
