package dev.handofffence.internal.attempt;

import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.routines.RecordAttempts;
import dev.handofffence.generated.routines.SampleBacklog;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.DataType;
import org.jooq.impl.SQLDataType;

/**
 * SQL that writes the statistics for the console and the CLI. It writes nothing if the worker's
 * store ID or epoch does not match the database.
 */
final class RollupSql {

  /**
   * The values by which attempts are grouped for counting. {@code kind} is "succeeded", "accepted",
   * "declined" or "error". See {@code durable.attempt_rollup}.
   */
  record Cause(String contract, String kind, String code, String exceptionClass) {}

  /** Attempts with the same cause. Times are values of {@link System#nanoTime}. */
  record Count(Cause cause, long attempts, long firstAt, long lastAt, UUID latestWorkId) {

    Count plus(Count later) {
      return new Count(cause, attempts + later.attempts, firstAt, later.lastAt, later.latestWorkId);
    }
  }

  private static final ArrayColumn<Count, String> CONTRACT =
      column("contract", SQLDataType.CLOB, count -> count.cause.contract);
  private static final ArrayColumn<Count, String> KIND =
      column("kind", SQLDataType.CLOB, count -> count.cause.kind);
  private static final ArrayColumn<Count, String> CODE =
      column("code", SQLDataType.CLOB, count -> count.cause.code);
  private static final ArrayColumn<Count, String> CLASS =
      column("class", SQLDataType.CLOB, count -> count.cause.exceptionClass);
  private static final ArrayColumn<Count, Long> ATTEMPTS =
      column("attempts", SQLDataType.BIGINT, Count::attempts);
  private static final ArrayColumn<Count, Long> LAST_AGE =
      column("last_age", SQLDataType.BIGINT, count -> microsSince(count.lastAt));
  private static final ArrayColumn<Count, Long> FIRST_AGE =
      column("first_age", SQLDataType.BIGINT, count -> microsSince(count.firstAt));
  private static final ArrayColumn<Count, UUID> WORK_ID =
      column("work_id", SQLDataType.UUID, Count::latestWorkId);

  /**
   * Times are sent as ages, which the database subtracts from its own time, so that the worker's
   * clock does not matter. The columns are evaluated in order, and each age reads {@link
   * System#nanoTime} anew. {@link #LAST_AGE} comes first so that it never exceeds {@link
   * #FIRST_AGE}, even if both describe the same attempt.
   */
  private static final ArrayTable<Count> COUNTS =
      new ArrayTable<>(
          List.of(CONTRACT, KIND, CODE, CLASS, ATTEMPTS, LAST_AGE, FIRST_AGE, WORK_ID));

  /**
   * Sets a short timeout and acquires the epoch lock. Statistics use the heartbeat's connection and
   * must not delay the next heartbeat.
   */
  private static final Script PREAMBLE =
      Script.of(
          Statement.of(
              select(
                  SessionSettings.setLocally("statement_timeout", inline("3s")),
                  StoreSql.asyncCommit())),
          Statement.of(select(StoreSql.EPOCH_LOCK)));

  private static final Script RECORD_ATTEMPTS =
      call(
          new FunctionCall(new RecordAttempts())
              .set(RecordAttempts.CONTRACTS, CONTRACT.parameter())
              .set(RecordAttempts.KINDS, KIND.parameter())
              .set(RecordAttempts.CODES, CODE.parameter())
              .set(RecordAttempts.CLASSES, CLASS.parameter())
              .set(RecordAttempts.COUNTS, ATTEMPTS.parameter())
              .set(RecordAttempts.LAST_AGES, LAST_AGE.parameter())
              .set(RecordAttempts.FIRST_AGES, FIRST_AGE.parameter())
              .set(RecordAttempts.WORK_IDS, WORK_ID.parameter()));
  private static final Script SAMPLE_BACKLOG = call(new FunctionCall(new SampleBacklog()));

  private RollupSql() {}

  static RoundTrip recordAttempts(StoreIdentity store, List<Count> counts) {
    return new RoundTrip()
        .add(PREAMBLE, new Binds())
        .add(RECORD_ATTEMPTS, COUNTS.bind(StoreSql.bind(new Binds(), store), counts));
  }

  static RoundTrip sampleBacklog(StoreIdentity store) {
    return new RoundTrip()
        .add(PREAMBLE, new Binds())
        .add(SAMPLE_BACKLOG, StoreSql.bind(new Binds(), store));
  }

  private static Script call(FunctionCall function) {
    return Script.of(Statement.of(select(function.build()).where(StoreSql.epochNo().isNotNull())));
  }

  private static long microsSince(long nanoTime) {
    return (System.nanoTime() - nanoTime) / 1_000;
  }

  private static <T> ArrayColumn<Count, T> column(
      String name, DataType<T> type, Function<Count, T> value) {
    return ArrayColumn.of("rollup", name, type, value);
  }
}
