package dev.handofffence.internal.worker;

import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.routines.RecordAttempts;
import dev.handofffence.generated.routines.SampleBacklog;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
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
import org.jooq.Field;
import org.jooq.Routine;
import org.jooq.impl.SQLDataType;

/**
 * SQL that writes the statistics for the console and the CLI. It writes nothing if the worker's
 * store ID or epoch does not match the database.
 */
final class RollupSql {

  /**
   * The values by which attempts are grouped for counting. {@code kind} is "succeeded", "declined"
   * or "error". See {@code durable.attempt_rollup}.
   */
  record Cause(String contract, String kind, String code, String exceptionClass) {}

  /** Attempts with the same cause. Times are values of {@link System#nanoTime}. */
  record Count(Cause cause, long attempts, long firstAt, long lastAt, UUID latestWorkId) {

    Count plus(Count later) {
      return new Count(cause, attempts + later.attempts, firstAt, later.lastAt, later.latestWorkId);
    }
  }

  /**
   * The arguments of {@code record_attempts}. {@code last_age} is the time since the last attempt,
   * and {@code first_age} the time since the first, both in microseconds. The clock is read
   * separately for each value. The order of these two columns therefore matters: computing {@code
   * last_age} before {@code first_age} ensures that {@code last_age <= first_age}.
   */
  private static final ArrayTable<Count> COUNTS =
      new ArrayTable<>(
          List.of(
              column("contract", SQLDataType.CLOB, count -> count.cause.contract),
              column("kind", SQLDataType.CLOB, count -> count.cause.kind),
              column("code", SQLDataType.CLOB, count -> count.cause.code),
              column("class", SQLDataType.CLOB, count -> count.cause.exceptionClass),
              column("attempts", SQLDataType.BIGINT, Count::attempts),
              column("last_age", SQLDataType.BIGINT, count -> microsSince(count.lastAt)),
              column("first_age", SQLDataType.BIGINT, count -> microsSince(count.firstAt)),
              column("work_id", SQLDataType.UUID, Count::latestWorkId)));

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
          new RecordAttempts(),
          COUNTS.columns().stream().map(ArrayColumn::parameter).toArray(Field<?>[]::new));
  private static final Script SAMPLE_BACKLOG = call(new SampleBacklog());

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

  private static Script call(Routine<Void> function, Field<?>... arguments) {
    return Script.of(
        Statement.of(
            select(StoreSql.call(function, arguments)).where(StoreSql.epochNo().isNotNull())));
  }

  private static long microsSince(long nanoTime) {
    return (System.nanoTime() - nanoTime) / 1_000;
  }

  private static <T> ArrayColumn<Count, T> column(
      String name, DataType<T> type, Function<Count, T> value) {
    return ArrayColumn.of("rollup", name, type, value);
  }
}
