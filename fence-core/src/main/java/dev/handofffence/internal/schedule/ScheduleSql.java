package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.SCHEDULE;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.excluded;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.row;
import static org.jooq.impl.DSL.select;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Schedule;
import dev.handofffence.internal.enqueue.NewWork;
import dev.handofffence.internal.enqueue.ScopeWrite;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.ScopeKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.InsertOnDuplicateStep;
import org.jooq.Param;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * Stores and deletes schedules. Must be called within a {@link ScopeWrite}, which acquires the
 * epoch lock and the scope lock.
 */
public final class ScheduleSql {
  static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  static final Param<String> NAME = param("name", SQLDataType.CLOB);
  static final Param<Instant> NEXT_AT = param("next_at", SQLDataType.INSTANT);

  /** The next run's planned time as text, which becomes part of the job's key. */
  static final Param<String> NEXT_LABEL = param("next_label", SQLDataType.CLOB);

  /** Matches the schedule whose scope and name were bound by {@link #target}. */
  static final Condition IS_TARGET = SCHEDULE.SCOPE_KEY.eq(SCOPE_KEY).and(SCHEDULE.NAME.eq(NAME));

  /**
   * The database's current time plus the schedule's {@code clock_offset}. That column is zero
   * unless a test has advanced the time with the {@code fence-test} module.
   */
  static final Field<Instant> NOW = Times.plus(clock(), SCHEDULE.CLOCK_OFFSET);

  private static final Param<String> SCOPE_ID = parameter(SCOPE.SCOPE_ID);

  /** The columns that hold the application's definition of a schedule. Saving overwrites them. */
  private static final List<Field<?>> DEFINITION =
      List.of(
          SCHEDULE.CONTRACT_NAME,
          SCHEDULE.CONTRACT_VERSION,
          SCHEDULE.PAYLOAD_FORMAT,
          SCHEDULE.EXPRESSION,
          SCHEDULE.ZONE,
          SCHEDULE.CATCH_UP,
          SCHEDULE.OVERLAP,
          SCHEDULE.PAYLOAD,
          SCHEDULE.DECLARED,
          SCHEDULE.STARTS_AT,
          SCHEDULE.SAVED_AT);

  private static final Param<Instant> SAVED_AT = parameter(SCHEDULE.SAVED_AT);
  private static final Param<Boolean> IS_NEW = param("is_new", SQLDataType.BOOLEAN);

  private static final Field<Instant> DATABASE_TIME = clock().as("database_time");
  private static final Field<Instant> SCHEDULE_TIME =
      DSL.coalesce(field(select(NOW).from(SCHEDULE).where(IS_TARGET)), clock()).as("schedule_time");
  private static final Statement READ_SCOPE =
      Statement.ofRows(
          select(SCOPE.SCOPE_ID, SCOPE.DISABLED_AT, DATABASE_TIME, SCHEDULE_TIME)
              .from(SCOPE)
              .where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY)));
  private static final Script ENSURE_SCOPE =
      Script.of(
          Statement.of(
              insertInto(SCOPE)
                  .set(SCOPE.SCOPE_KEY, SCOPE_KEY)
                  .set(SCOPE.SCOPE_ID, SCOPE_ID)
                  .onConflictDoNothing()),
          READ_SCOPE);
  private static final Statement LOCK =
      Statement.ofRows(select(SCHEDULE.SAVED_AT).from(SCHEDULE).where(IS_TARGET).forUpdate());

  private static final Script UPSERT = Script.of(upsert());
  private static final Statement DELETE =
      Statement.ofRows(
          deleteFrom(SCHEDULE)
              .where(IS_TARGET)
              .and(
                  SCOPE_ID.eq(
                      select(SCOPE.SCOPE_ID).from(SCOPE).where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY))))
              .returningResult(SCHEDULE.SCOPE_KEY));

  private ScheduleSql() {}

  /**
   * Creates or replaces a schedule, and creates its scope if necessary. Returns the schedule's
   * {@code saved_at}.
   *
   * @param template supplies the scope, contract and payload of the schedule's jobs
   * @param declared whether the schedule is declared in a worker's configuration
   * @param savedAt null for a new definition. If a worker stores its declaration again, this is the
   *     result of its first call. The declaration then replaces only an older definition.
   */
  static Instant save(
      Connection transaction,
      Schedule schedule,
      NewWork template,
      boolean declared,
      @Nullable Instant savedAt)
      throws SQLException {
    Binds binds = target(template.scope(), schedule.name());
    Row scope = RoundTrip.execute(transaction, ENSURE_SCOPE, binds).of(READ_SCOPE).single();
    if (!scope.get(SCOPE.SCOPE_ID).equals(template.scope())) {
      throw new FenceException(Problem.SCOPE_COLLISION);
    } else if (scope.get(SCOPE.DISABLED_AT) != null) {
      throw new FenceException(Problem.SCOPE_DISABLED);
    }
    PlannedRun next = nextRun(schedule, scope.get(SCHEDULE_TIME));
    Instant definitionTime = savedAt == null ? scope.get(DATABASE_TIME) : savedAt;
    binds
        .set(parameter(SCHEDULE.CONTRACT_NAME), template.contract().name())
        .set(parameter(SCHEDULE.CONTRACT_VERSION), String.valueOf(template.contract().version()))
        .set(parameter(SCHEDULE.PAYLOAD_FORMAT), template.contract().payloadCodec().format())
        .set(parameter(SCHEDULE.PAYLOAD), template.payload())
        .set(parameter(SCHEDULE.EXPRESSION), schedule.expression())
        .set(parameter(SCHEDULE.ZONE), schedule.zone().orElse(""))
        .set(parameter(SCHEDULE.STARTS_AT), schedule.start())
        .set(parameter(SCHEDULE.CATCH_UP), schedule.catchUp().name())
        .set(parameter(SCHEDULE.OVERLAP), schedule.overlap().name())
        .set(parameter(SCHEDULE.DECLARED), declared)
        .set(SAVED_AT, definitionTime)
        .set(IS_NEW, savedAt == null)
        .set(NEXT_AT, next.at())
        .set(NEXT_LABEL, next.label());
    RoundTrip.execute(transaction, UPSERT, binds);
    return definitionTime;
  }

  private static PlannedRun nextRun(Schedule schedule, Instant after) {
    return Recurrence.of(schedule.expression(), schedule.zone().orElse(""), schedule.start())
        .next(after);
  }

  /** Locks a schedule and returns its {@code saved_at}, or empty if there is no such schedule. */
  static Optional<Instant> lock(Connection transaction, String scope, String name)
      throws SQLException {
    return RoundTrip.query(transaction, LOCK, target(scope, name))
        .optional()
        .map(row -> row.get(SCHEDULE.SAVED_AT));
  }

  public static boolean delete(Connection transaction, String scope, String name)
      throws SQLException {
    return !RoundTrip.query(transaction, DELETE, target(scope, name)).isEmpty();
  }

  /** Returns the parameter values that identify a schedule. */
  static Binds target(String scope, String name) {
    return new Binds().set(SCOPE_KEY, ScopeKey.of(scope)).set(SCOPE_ID, scope).set(NAME, name);
  }

  /**
   * Converts a planned time to the database clock by removing the offset that {@link #NOW} adds.
   */
  static Field<Instant> inDatabaseTime(Field<Instant> planned) {
    return field("({0} - {1})", SQLDataType.INSTANT, planned, SCHEDULE.CLOCK_OFFSET);
  }

  /** Returns a parameter with the name and type of a column. */
  private static <T> Param<T> parameter(Field<T> column) {
    return param(column.getName(), column.getDataType());
  }

  /** Assigns a value to each column of {@link #DEFINITION}. */
  private static Map<Field<?>, Field<?>> definition(UnaryOperator<Field<?>> valueOfColumn) {
    Map<Field<?>, Field<?>> values = new LinkedHashMap<>();
    DEFINITION.forEach(column -> values.put(column, valueOfColumn.apply(column)));
    return values;
  }

  private static InsertOnDuplicateStep<?> insert() {
    return insertInto(SCHEDULE)
        .set(SCHEDULE.SCOPE_KEY, SCOPE_KEY)
        .set(SCHEDULE.NAME, NAME)
        .set(definition(ScheduleSql::parameter))
        .set(SCHEDULE.CHANGED_AT, clock())
        .set(SCHEDULE.NEXT_AT, NEXT_AT)
        .set(SCHEDULE.NEXT_LABEL, NEXT_LABEL)
        .set(SCHEDULE.DUE_AT, NEXT_AT);
  }

  /**
   * Inserts or replaces a schedule. An existing schedule keeps its next run if that run is already
   * due, or if the expression, time zone and {@code starts_at} are all unchanged.
   */
  private static Statement upsert() {
    Condition sameTiming =
        row(SCHEDULE.EXPRESSION, SCHEDULE.ZONE, SCHEDULE.STARTS_AT)
            .eq(
                excluded(SCHEDULE.EXPRESSION),
                excluded(SCHEDULE.ZONE),
                excluded(SCHEDULE.STARTS_AT));
    // Unlike clock_timestamp(), this time is the same in all assignments below.
    Field<Instant> now =
        Times.plus(
            SessionSettings.function("statement_timestamp", SQLDataType.INSTANT),
            SCHEDULE.CLOCK_OFFSET);
    Condition keepsRun = sameTiming.or(SCHEDULE.NEXT_AT.le(now));
    Field<Instant> nextAt = DSL.when(keepsRun, SCHEDULE.NEXT_AT).otherwise(NEXT_AT);
    return Statement.of(
        insert()
            .onConflict(SCHEDULE.SCOPE_KEY, SCHEDULE.NAME)
            .doUpdate()
            .set(definition(DSL::excluded))
            .set(SCHEDULE.CHANGED_AT, DSL.when(sameTiming, SCHEDULE.CHANGED_AT).otherwise(now))
            .set(SCHEDULE.NEXT_AT, nextAt)
            .set(SCHEDULE.NEXT_LABEL, DSL.when(keepsRun, SCHEDULE.NEXT_LABEL).otherwise(NEXT_LABEL))
            .set(SCHEDULE.DUE_AT, inDatabaseTime(nextAt))
            .where(DSL.condition(IS_NEW).or(SCHEDULE.SAVED_AT.lt(SAVED_AT))));
  }
}
