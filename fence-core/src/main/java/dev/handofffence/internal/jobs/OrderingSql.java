package dev.handofffence.internal.jobs;

import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.routines.AppendJobs;
import dev.handofffence.generated.routines.LockOrderingKeys;
import dev.handofffence.internal.lifecycle.Change;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.WakeSql;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jooq.impl.SQLDataType;

/**
 * Jobs with the same <em>ordering key</em> run one at a time, in the order in which they were
 * committed (protocol section 4). This class appends jobs to the sequence of their key, and {@link
 * JobSql} unblocks the next job when one finishes. Neither changes a job's state or effect, and
 * jobs without a key need no statement.
 */
public final class OrderingSql {

  /** A job that has an ordering key. */
  public record OrderedJob(long scopeKey, String orderingKey, UUID workId) {}

  private static final ArrayColumn<OrderedJob, Long> SCOPES =
      ArrayColumn.of("ordered", "scope_key", SQLDataType.BIGINT, OrderedJob::scopeKey);
  private static final ArrayColumn<OrderedJob, String> KEYS =
      ArrayColumn.of("ordered", "key", SQLDataType.CLOB, OrderedJob::orderingKey);
  private static final ArrayColumn<OrderedJob, UUID> IDS =
      ArrayColumn.of("ordered", "work_id", SQLDataType.UUID, OrderedJob::workId);

  private static final Script LOCK_KEYS =
      Script.of(
          Statement.of(
              select(
                  new FunctionCall(new LockOrderingKeys())
                      .set(LockOrderingKeys.SCOPES, SCOPES.parameter())
                      .set(LockOrderingKeys.KEYS, KEYS.parameter())
                      .build())));

  private static final Script APPEND =
      Script.of(
          Statement.of(
              select(
                  new FunctionCall(new AppendJobs())
                      .set(AppendJobs.SCOPES, SCOPES.parameter())
                      .set(AppendJobs.KEYS, KEYS.parameter())
                      .set(AppendJobs.JOBS, IDS.parameter())
                      .build())));

  /**
   * The statement of {@link #unblockPostponed}. It also wakes a worker for each job that it
   * unblocks. Does nothing if the store's ID, epoch or schema version is not the expected one,
   * because the epoch number is then null.
   */
  private static final Script UNBLOCK_POSTPONED =
      Script.of(
          WakeSql.notifyOnePerElement(
              when(StoreSql.epochNo().isNotNull(), Routines.unblockPostponed(SCOPES.parameter()))));

  private OrderingSql() {}

  /**
   * Locks the jobs' keys until the transaction ends, so that the jobs of a key get their positions
   * in commit order. May wait for other transactions. Must precede the jobs' writes.
   */
  public static RoundTrip lockKeys(RoundTrip roundTrip, List<OrderedJob> jobs) {
    return jobs.isEmpty() ? roundTrip : roundTrip.add(LOCK_KEYS, binds(jobs));
  }

  /**
   * Puts each job behind the others with its key, in list order. The position is stored in the
   * job's dispatch row, so this must follow the statement that inserts that row.
   */
  public static RoundTrip append(RoundTrip roundTrip, List<OrderedJob> jobs) {
    return jobs.isEmpty() ? roundTrip : roundTrip.add(APPEND, binds(jobs));
  }

  /**
   * When a job finishes, {@link JobSql} cannot unblock the next one with its key if that is locked
   * or not yet committed. This unblocks such jobs later. Never waits.
   */
  public static RoundTrip unblockPostponed(
      RoundTrip roundTrip, StoreIdentity store, long[] scopes) {
    return roundTrip.add(
        UNBLOCK_POSTPONED, StoreSql.bind(new Binds(), store).set(SCOPES.parameter(), scopes));
  }

  /**
   * Returns the jobs with an ordering key that were finished and become unfinished again, as when
   * an operator retries them. They are sorted by their former positions, so that they keep their
   * order among themselves when they are appended again.
   */
  static List<OrderedJob> reopened(List<Change> changes) {
    return changes.stream()
        .filter(change -> change.job().row().orderingKey != null)
        .filter(change -> change.job().isFinished() && !change.row().state.isTerminal())
        .sorted(Comparator.comparingLong(change -> change.job().row().orderingPosition))
        .map(change ->
            new OrderedJob(
                change.job().identity().scopeKey(),
                Objects.requireNonNull(change.job().row().orderingKey),
                change.workId()))
        .toList();
  }

  private static Binds binds(List<OrderedJob> jobs) {
    Binds binds = new Binds();
    Stream.of(SCOPES, KEYS, IDS).forEach(column -> column.bind(binds, jobs));
    return binds;
  }
}
