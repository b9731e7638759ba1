package dev.handofffence.internal.enqueue;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.internal.enqueue.InsertJobsSql.SCOPE_ID;
import static dev.handofffence.internal.enqueue.InsertJobsSql.SCOPE_KEY;
import static dev.handofffence.internal.sql.Times.ofMicros;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.InsertSelect;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * Inserts any missing {@code scope} and {@code contract} rows for a batch of new jobs. Contracts
 * are inserted in primary key order, so that concurrent batches cannot deadlock.
 */
final class FirstUseSql {

  /** Has one row if the store and the epoch are the expected ones, and no row otherwise. */
  private static final Table<?> EXPECTED_STORE =
      select(STORE.EPOCH_NO).from(STORE).where(StoreSql.IS_USABLE).asTable("expected_store");

  private static final List<Mapping<?>> CONTRACT_COLUMNS =
      List.of(
          value(CONTRACT.CONTRACT_KEY, job -> job.settings().key()),
          value(CONTRACT.NAME, job -> job.contract().name()),
          value(CONTRACT.VERSION, job -> String.valueOf(job.contract().version())),
          value(CONTRACT.PAYLOAD_FORMAT, job -> job.contract().payloadCodec().format()),
          value(CONTRACT.RESULT_FORMAT, job -> job.contract().resultCodec().format()),
          literal(CONTRACT.PROVIDER_SAFETY, job -> Enums.text(job.contract().providerSafety())),
          value(CONTRACT.MAX_ATTEMPTS, job -> job.settings().retry().maxAttempts()),
          interval(CONTRACT.RETRY_INITIAL, job -> job.settings().retry().initialDelay()),
          interval(CONTRACT.RETRY_MAXIMUM, job -> job.settings().retry().maxDelay()),
          interval(CONTRACT.MAX_AGE, job -> job.settings().retry().maxAge().orElse(null)),
          literal(CONTRACT.ATTEMPT_OFFSETS, job -> microsArray(job.settings().retry().offsets())),
          interval(CONTRACT.LEASE_DURATION, job -> job.contract().leaseDuration()),
          interval(CONTRACT.ATTEMPT_TIMEOUT, job -> job.contract().timeout()),
          interval(
              CONTRACT.IDEMPOTENCY_WINDOW, job -> job.contract().idempotencyWindow().orElse(null)),
          value(CONTRACT.RETRY_JITTER, job -> job.settings().retry().jitter()));

  private static final ArrayTable<NewWork> CONTRACTS =
      new ArrayTable<>(CONTRACT_COLUMNS.stream().map(Mapping::source).toList());

  private static final Script INSERT = Script.of(insertScope(), insertContracts());

  /** A column to insert, the array that carries its values, and the SQL that converts them. */
  private record Mapping<T>(Field<T> target, ArrayColumn<NewWork, ?> source, Field<T> value) {}

  private FirstUseSql() {}

  /** Adds the inserts to a round trip that has already locked the epoch and the scope. */
  static void append(RoundTrip roundTrip, Binds storeAndScope, List<NewWork> jobs) {
    roundTrip.add(INSERT, CONTRACTS.bind(storeAndScope, jobs));
  }

  private static Statement insertScope() {
    return Statement.of(
        new InsertSelect()
            .set(SCOPE.SCOPE_KEY, SCOPE_KEY)
            .set(SCOPE.SCOPE_ID, SCOPE_ID)
            .build(insertInto(SCOPE), select -> select.from(EXPECTED_STORE))
            .onConflictDoNothing());
  }

  private static Statement insertContracts() {
    return Statement.of(
        insertInto(CONTRACT, CONTRACT_COLUMNS.stream().map(Mapping::target).toList())
            .select(
                select(CONTRACT_COLUMNS.stream().map(Mapping::value).toList())
                    .from(EXPECTED_STORE.crossJoin(CONTRACTS.table()))
                    .orderBy(RequestTable.CONTRACT_KEY.field()))
            .onConflictDoNothing());
  }

  /** Maps a value that is sent with the column's own type. */
  private static <T> Mapping<T> value(Field<T> target, Function<NewWork, T> value) {
    ArrayColumn<NewWork, T> source = RequestTable.column(target, value);
    return new Mapping<>(target, source, source.field());
  }

  /** Maps a value that is sent as text and cast to the column's type. */
  private static <T> Mapping<T> literal(
      Field<T> target, Function<NewWork, @Nullable String> value) {
    var source = RequestTable.column(target.getName(), SQLDataType.CLOB, value);
    return new Mapping<>(target, source, source.field().cast(target));
  }

  /** Maps a duration, which is sent in microseconds. */
  private static Mapping<Duration> interval(
      Field<Duration> target, Function<NewWork, @Nullable Duration> value) {
    ArrayColumn<NewWork, Long> source = RequestTable.duration(target.getName(), value);
    return new Mapping<>(target, source, ofMicros(source.field()));
  }

  /** Returns an array literal of the durations in microseconds, or null if there are none. */
  private static @Nullable String microsArray(List<Duration> durations) {
    return durations.isEmpty()
        ? null
        : durations.stream()
            .map(duration -> String.valueOf(ArrayColumn.micros(duration)))
            .collect(Collectors.joining(",", "{", "}"));
  }
}
