package dev.handofffence.internal.enqueue;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.WorkRequest;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/** Exposes a batch of requests to SQL as a table, with one array parameter per column. */
final class RequestTable {

  private static final String ALIAS = "request";
  private static final int MAX_PRIORITY = 9;

  static final int DEFAULT_RANK = MAX_PRIORITY - WorkRequest.DEFAULT_PRIORITY;

  static final ArrayColumn<NewWork, UUID> WORK_ID = column(WORK.WORK_ID, NewWork::id);
  static final ArrayColumn<NewWork, UUID> PROVIDER_KEY =
      column(WORK.PROVIDER_KEY, NewWork::providerKey);
  static final ArrayColumn<NewWork, Long> CONTRACT_KEY =
      column(WORK.CONTRACT_KEY, job -> job.settings().key());
  static final ArrayColumn<NewWork, byte[]> FINGERPRINT =
      column(WORK.FINGERPRINT, NewWork::fingerprint);
  static final ArrayColumn<NewWork, String> IDEMPOTENCY_KEY =
      column(WORK.IDEMPOTENCY_KEY, job -> job.request().key());
  static final ArrayColumn<NewWork, byte[]> PAYLOAD = column(WORK.PAYLOAD, NewWork::payload);

  // In the next five columns, null stands for the default value. This reduces network traffic,
  // because a column that has only nulls is sent as an empty array.
  static final ArrayColumn<NewWork, Integer> RANK =
      column("rank", SQLDataType.INTEGER, job -> rank(job.request()));
  static final ArrayColumn<NewWork, Long> DELAY =
      duration("delay", job -> job.request().delay().isZero() ? null : job.request().delay());
  static final ArrayColumn<NewWork, Instant> RUN_AT =
      column(DISPATCH.NOT_BEFORE, job -> job.request().runAt().orElse(null));
  static final ArrayColumn<NewWork, Instant> DEADLINE =
      column(DISPATCH.DEADLINE_AT, job -> deadline(job.request()));

  /**
   * The headers of each job as a PostgreSQL array literal. A two-dimensional array would require
   * the same number of headers for all jobs.
   */
  static final ArrayColumn<NewWork, String> HEADERS =
      column("headers", SQLDataType.CLOB, job -> headers(job.request().headers()));

  static final ArrayColumn<NewWork, String> ORDERING_KEY =
      column(WORK.ORDERING_KEY, job -> job.request().orderingKey().orElse(null));

  @SuppressWarnings("NullAway") // it loses @Nullable if a type argument is an array
  static final ArrayColumn<NewWork, byte[]> DESCRIPTION =
      column(WORK.DESCRIPTION, NewWork::description);

  static final ArrayColumn<NewWork, String> CONTRACT_NAME =
      column(CONTRACT.NAME, job -> job.contract().name());

  /** The columns needed to insert jobs. */
  static final ArrayTable<NewWork> JOBS =
      new ArrayTable<>(
          List.of(
              WORK_ID,
              CONTRACT_KEY,
              FINGERPRINT,
              PROVIDER_KEY,
              CONTRACT_NAME,
              IDEMPOTENCY_KEY,
              PAYLOAD,
              ORDERING_KEY,
              DESCRIPTION,
              RANK,
              DELAY,
              RUN_AT,
              DEADLINE,
              HEADERS));

  /** The columns that {@link NotInsertedSql} needs to find out why a job was not inserted. */
  static final ArrayTable<NewWork> IDENTITIES =
      new ArrayTable<>(List.of(WORK_ID, CONTRACT_NAME, IDEMPOTENCY_KEY, DELAY, DEADLINE));

  private RequestTable() {}

  static <T> ArrayColumn<NewWork, T> column(
      Field<T> field, Function<NewWork, ? extends @Nullable T> value) {
    return column(field.getName(), field.getDataType(), value);
  }

  static <T> ArrayColumn<NewWork, T> column(
      String name, DataType<T> type, Function<NewWork, ? extends @Nullable T> value) {
    return ArrayColumn.of(ALIAS, name, type, value);
  }

  static ArrayColumn<NewWork, Long> duration(
      String name, Function<NewWork, @Nullable Duration> value) {
    return column(name, SQLDataType.BIGINT, job -> ArrayColumn.micros(value.apply(job)));
  }

  /**
   * Converts the request's priority to a rank, of which the lowest runs first. Returns null for the
   * default priority.
   */
  private static @Nullable Integer rank(WorkRequest<?, ?> request) {
    return request.priority() == WorkRequest.DEFAULT_PRIORITY
        ? null
        : MAX_PRIORITY - request.priority();
  }

  private static @Nullable Instant deadline(WorkRequest<?, ?> request) {
    return request.deadline().map(d -> d.truncatedTo(ChronoUnit.MICROS)).orElse(null);
  }

  /**
   * Returns a {@code text[]} literal of alternating names and values, or null if there are none.
   */
  private static @Nullable String headers(Map<String, String> headers) {
    return headers.isEmpty()
        ? null
        : headers.entrySet().stream()
            .flatMap(header -> Stream.of(header.getKey(), header.getValue()))
            .map(text -> '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"')
            .collect(Collectors.joining(",", "{", "}"));
  }
}
