package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.DISPATCH_QUEUE;

import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Chooses the next jobs to review after a failover. Every scope gets its turn, however large the
 * others are. The choice is random among the first jobs in line, so that workers rarely review the
 * same ones. Not thread-safe.
 */
final class ReviewBacklog {

  /** The jobs of one contract and scope that were last reviewed for the same failover. */
  private record Group(int failoverNo, long contractKey, long scopeKey) {}

  private static final Group START = new Group(Integer.MIN_VALUE, 0, 0);
  private static final List<Statement> SCANS = List.of(ReviewSql.READY, ReviewSql.SUSPENDED);

  private final StoreIdentity store;

  /**
   * The group after which each scan continues. A scan that has reached the end has no entry, and
   * starts again at {@link #START}.
   */
  private final Map<Statement, Group> cursors = new HashMap<>();

  ReviewBacklog(StoreIdentity store) {
    this.store = store;
  }

  /** Returns up to {@code limit} jobs; fewer only if there are no more. */
  List<JobKey> next(Connection dispatcher, int limit) throws SQLException {
    boolean isFromStart = cursors.isEmpty();
    List<JobKey> jobs = takeTurns(scan(dispatcher), limit);
    // The scan has reached the end, but there may be jobs before the place where it began.
    if (jobs.size() < limit && !isFromStart) {
      jobs.addAll(takeTurns(scan(dispatcher), limit - jobs.size()));
    }
    return jobs;
  }

  /**
   * Reads the next unreviewed jobs, and moves the cursors. The result also has jobs that need a
   * second review ({@link ReviewSql#CLEARED}): their first review assumed that a failover had lost
   * attempts, but the workers have since confirmed that it has not.
   */
  private List<Row> scan(Connection dispatcher) throws SQLException {
    Binds binds = StoreSql.bind(new Binds(), store);
    RoundTrip roundTrip = new RoundTrip().add(Script.of(PollSql.ENTER, ReviewSql.CLEARED), binds);
    for (Statement scan : SCANS) {
      Group after = cursors.getOrDefault(scan, START);
      roundTrip.add(
          Script.of(scan),
          StoreSql.bind(new Binds(), store)
              .set(ReviewSql.AFTER_FAILOVER, after.failoverNo)
              .set(ReviewSql.AFTER_CONTRACT, after.contractKey)
              .set(ReviewSql.AFTER_SCOPE, after.scopeKey));
    }
    Results results = roundTrip.executePrepared(dispatcher);
    List<Row> pool = new ArrayList<>(results.of(ReviewSql.CLEARED));
    cursors.clear();
    for (Statement scan : SCANS) {
      Rows rows = results.of(scan);
      pool.addAll(rows);
      // One query visits at most POOL_SIZE groups. If it has reached that limit, the next query
      // continues after the last of them.
      rows.stream()
          .filter(row -> row.get(ReviewSql.STEP) == ReviewSql.POOL_SIZE)
          .forEach(row -> cursors.put(scan, group(row)));
    }
    return pool;
  }

  private static Group group(Row row) {
    return new Group(
        row.get(DISPATCH_QUEUE.FAILOVER_NO),
        row.get(DISPATCH_QUEUE.CONTRACT_KEY),
        row.get(DISPATCH_QUEUE.SCOPE_KEY));
  }

  /** Takes one random job from each scope, then another, until the limit is reached. */
  private static List<JobKey> takeTurns(List<Row> pool, int limit) {
    record Turn(int round, JobKey job) {}
    Collections.shuffle(pool);
    Map<Long, Integer> rounds = new HashMap<>();
    List<Turn> turns = new ArrayList<>();
    for (Row row : pool) {
      long scope = row.get(DISPATCH_QUEUE.SCOPE_KEY);
      JobKey job = JobKey.of(scope, row.get(DISPATCH_QUEUE.WORK_ID));
      turns.add(new Turn(rounds.merge(scope, 1, Integer::sum), job));
    }
    turns.sort(Comparator.comparingInt(Turn::round));
    return new ArrayList<>(turns.stream().limit(limit).map(Turn::job).toList());
  }
}
