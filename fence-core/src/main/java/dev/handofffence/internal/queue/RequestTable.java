package dev.handofffence.internal.queue;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.SCOPE;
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
import org.jooq.TableField;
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
  static final ArrayColumn<NewWork, Long> SCOPE_KEY = column(WORK.SCOPE_KEY, NewWork::scopeKey);
  static final ArrayColumn<NewWork, Long> CONTRACT_KEY =
      column(WORK.CONTRACT_KEY, work -> work.contract().key());
  static final ArrayColumn<NewWork, byte[]> FINGERPRINT =
      column(WORK.FINGERPRINT, NewWork::fingerprint);
  static final ArrayColumn<NewWork, String> IDEMPOTENCY_KEY =
      column(WORK.IDEMPOTENCY_KEY, work -> work.request().key());
  static final ArrayColumn<NewWork, byte[]> PAYLOAD = column(WORK.PAYLOAD, NewWork::payload);

  // These are null for default values, so most batches send them as empty arrays.
  static final ArrayColumn<NewWork, Integer> RANK =
      column("rank", SQLDataType.INTEGER, work -> rank(work.request()));
  static final ArrayColumn<NewWork, Long> DELAY =
      duration("delay", work -> work.request().delay().isZero() ? null : work.request().delay());
  static final ArrayColumn<NewWork, Instant> RUN_AT =
      column(DISPATCH.NOT_BEFORE, work -> work.request().runAt().orElse(null));
  static final ArrayColumn<NewWork, Instant> DEADLINE =
      column(DISPATCH.DEADLINE_AT, work -> deadline(work.request()));
  static final ArrayColumn<NewWork, Boolean> NOTIFY_ON_COMPLETION =
      column(
          DISPATCH.NOTIFY_ON_COMPLETION,
          work -> work.contract().notifiesOnCompletion() ? true : null);

  /** Sent as array literals, because PostgreSQL has no jagged arrays. */
  static final ArrayColumn<NewWork, String> HEADERS =
      column("headers", SQLDataType.CLOB, work -> headers(work.request().headers()));

  static final ArrayColumn<NewWork, Long> MAX_AGE =
      duration("max_age", work -> work.contract().maxAge());

  static final ArrayColumn<NewWork, String> SCOPE_ID = column(SCOPE.SCOPE_ID, NewWork::scope);
  static final ArrayColumn<NewWork, String> CONTRACT_NAME =
      column(CONTRACT.NAME, work -> work.contract().name());
  static final ArrayColumn<NewWork, String> CONTRACT_VERSION =
      column(CONTRACT.VERSION, work -> work.contract().version());
  static final ArrayColumn<NewWork, String> PAYLOAD_FORMAT =
      column(CONTRACT.PAYLOAD_FORMAT, work -> work.contract().payloadFormat());
  static final ArrayColumn<NewWork, String> RESULT_FORMAT =
      column(CONTRACT.RESULT_FORMAT, work -> work.contract().resultFormat());
  static final ArrayColumn<NewWork, String> PROVIDER_SAFETY =
      column("provider_safety", SQLDataType.CLOB, work -> work.contract().providerSafety());
  static final ArrayColumn<NewWork, Integer> MAX_ATTEMPTS =
      column(CONTRACT.MAX_ATTEMPTS, work -> work.contract().maxAttempts());
  static final ArrayColumn<NewWork, Long> RETRY_INITIAL =
      duration("retry_initial", work -> work.contract().retry().initialDelay());
  static final ArrayColumn<NewWork, Long> RETRY_MAXIMUM =
      duration("retry_maximum", work -> work.contract().retry().maxDelay());
  static final ArrayColumn<NewWork, Long> LEASE_DURATION =
      duration("lease_duration", work -> work.contract().lease());
  static final ArrayColumn<NewWork, Long> ATTEMPT_TIMEOUT =
      duration("attempt_timeout", work -> work.contract().timeout());
  static final ArrayColumn<NewWork, Long> IDEMPOTENCY_WINDOW =
      duration("idempotency_window", work -> work.contract().idempotencyWindow());
  static final ArrayColumn<NewWork, Double> RETRY_JITTER =
      column(CONTRACT.RETRY_JITTER, work -> work.contract().retry().jitter());

  /** Sent as array literals, like {@link #HEADERS}. */
  static final ArrayColumn<NewWork, String> ATTEMPT_OFFSETS =
      column("attempt_offsets", SQLDataType.CLOB, work -> offsets(work.contract()));

  static final ArrayTable<NewWork> JOBS =
      new ArrayTable<>(
          List.of(
              WORK_ID,
              SCOPE_KEY,
              SCOPE_ID,
              CONTRACT_KEY,
              FINGERPRINT,
              PROVIDER_KEY,
              CONTRACT_NAME,
              IDEMPOTENCY_KEY,
              PAYLOAD,
              RANK,
              DELAY,
              RUN_AT,
              DEADLINE,
              NOTIFY_ON_COMPLETION,
              HEADERS));

  /** The columns needed to diagnose a request without resending its payload. */
  static final ArrayTable<NewWork> IDENTITIES =
      new ArrayTable<>(
          List.of(
              WORK_ID, SCOPE_KEY, SCOPE_ID, CONTRACT_NAME, IDEMPOTENCY_KEY, FINGERPRINT, DEADLINE));

  static final ArrayTable<NewWork> SCOPES = new ArrayTable<>(List.of(SCOPE_KEY, SCOPE_ID));

  static final ArrayTable<NewWork> CONTRACTS =
      new ArrayTable<>(
          List.of(
              CONTRACT_KEY,
              CONTRACT_NAME,
              CONTRACT_VERSION,
              PAYLOAD_FORMAT,
              RESULT_FORMAT,
              PROVIDER_SAFETY,
              MAX_ATTEMPTS,
              RETRY_INITIAL,
              RETRY_MAXIMUM,
              MAX_AGE,
              ATTEMPT_OFFSETS,
              LEASE_DURATION,
              ATTEMPT_TIMEOUT,
              IDEMPOTENCY_WINDOW,
              RETRY_JITTER,
              NOTIFY_ON_COMPLETION));

  static final ArrayTable<NewWork> ALL =
      new ArrayTable<>(
          Stream.of(JOBS, SCOPES, CONTRACTS)
              .flatMap(table -> table.columns().stream())
              .distinct()
              .toList());

  private RequestTable() {}

  private static <T> ArrayColumn<NewWork, T> column(
      TableField<?, T> field, Function<NewWork, ? extends @Nullable T> value) {
    return column(field.getName(), field.getDataType(), value);
  }

  private static <T> ArrayColumn<NewWork, T> column(
      String name, DataType<T> type, Function<NewWork, ? extends @Nullable T> value) {
    return ArrayColumn.of(ALIAS, name, type, value);
  }

  private static ArrayColumn<NewWork, Long> duration(
      String name, Function<NewWork, @Nullable Duration> value) {
    return column(name, SQLDataType.BIGINT, work -> ArrayColumn.micros(value.apply(work)));
  }

  /** Lower ranks are claimed first. Returns null for the default priority. */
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

  private static @Nullable String offsets(ContractRow contract) {
    return contract.attemptOffsets().isEmpty()
        ? null
        : contract.attemptOffsets().stream()
            .map(offset -> String.valueOf(ArrayColumn.micros(offset)))
            .collect(Collectors.joining(",", "{", "}"));
  }
}
