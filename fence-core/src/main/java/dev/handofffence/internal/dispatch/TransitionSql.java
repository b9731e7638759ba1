package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static dev.handofffence.internal.sql.Columns.isScope;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Times;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * Rules for the state that follows an attempt or a decision (protocol sections 5 and 7). The rules
 * are here and nowhere else.
 *
 * <p>They are steps of a statement. Its own first steps lock Works and then dispatch rows, and name
 * them {@code held}, with the columns of {@link #held}. {@link #ctes} decide for each row and write
 * dispatch, work and the history; the last of them, {@code done}, tells what was written. The
 * statement itself settles the permits, driven by {@code done}.
 */
public final class TransitionSql {

  /** The step that the rules are applied to. */
  public static final String HELD = "held";

  /** The step that tells what was written. */
  public static final String DONE = "done";

  /** An {@link Exit} or a {@link Decision}, as {@link #text} returns it. */
  public static final Field<String> EXIT = field(name("exit"), SQLDataType.CLOB);

  /** For the history. */
  public static final Field<String> CODE = field(name("code"), SQLDataType.CLOB);

  /** Of a success. */
  public static final Field<byte[]> RESULT = field(name("result"), SQLDataType.BLOB);

  /** Tells rows of a batch apart; any value will do. */
  public static final Field<Long> NUMBER = field(name("number"), SQLDataType.BIGINT);

  /** The time, read after the last lock. */
  public static final Field<Instant> NOW = field(name("now"), SQLDataType.INSTANT);

  /** Whether the scope is disabled: then nothing becomes ready. */
  public static final Field<Boolean> DISABLED = field(name("disabled"), SQLDataType.BOOLEAN);

  /** What {@code done} says: a state, or the reason of a suspension; see {@link NextState#of}. */
  public static final Field<String> NEXT = field(name("next"), SQLDataType.CLOB);

  /** Whether the row had a permit that was not settled. */
  static final Field<Boolean> IS_PERMITTED = field(name("permitted"), SQLDataType.BOOLEAN);

  /**
   * Code of a success that came after the deadline: the person who decides about it should know.
   */
  static final String SUCCEEDED_TOO_LATE = "succeeded_after_deadline";

  static final String READY = "ready";
  static final String SUCCEEDED = "succeeded";
  static final String FAILED = "failed";
  static final String CANCELED = "canceled";

  private static final List<Field<String>> ENDS =
      List.of(inline(SUCCEEDED), inline(FAILED), inline(CANCELED));

  private static final Enum<?>[] WITHOUT_EFFECT = {
    Exit.RETRY, Exit.NO_EFFECT, Exit.CLAIM_RELEASED, Exit.POSTPONED, Exit.UNAVAILABLE
  };

  private static final List<Field<?>> COLUMNS =
      List.of(
          DISPATCH.SCOPE_KEY,
          DISPATCH.WORK_ID,
          DISPATCH.CONTRACT_KEY,
          DISPATCH.EPOCH_NO,
          DISPATCH.STATE,
          DISPATCH.ATTEMPT,
          DISPATCH.LOST_LEASE_COUNT,
          DISPATCH.DECODE_FAILURE_COUNT,
          DISPATCH.DUE_AT,
          DISPATCH.RECONCILE_AT,
          DISPATCH.DEADLINE_AT,
          DISPATCH.START_DEADLINE_AT,
          DISPATCH.CANCEL_REQUESTED_AT,
          DISPATCH.AMBIGUOUS);

  private static final int MOST_LOST = 100;
  private static final int MOST_DECLINED = 10;
  private static final double LONGEST_PAUSE = 60;
  private static final double PAUSE_OF_A_POSTPONED = 5;

  /** Doubling the shortest delay, 1 ms, so often exceeds the longest, 366 days. */
  private static final int ENOUGH_DOUBLINGS = 40;

  private static final Field<Boolean> IS_UNKNOWN = field(name("unknown"), SQLDataType.BOOLEAN);
  private static final Field<Integer> COUNTED = field(name("counted"), SQLDataType.INTEGER);
  private static final Field<Boolean> DOUBT = field(name("doubt"), SQLDataType.BOOLEAN);
  private static final Field<Instant> RETRY_AT = field(name("retry_at"), SQLDataType.INSTANT);

  private TransitionSql() {}

  /** Returns an exit or a decision as SQL knows it. */
  public static String text(Enum<?> exitOrDecision) {
    return exitOrDecision.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the columns that {@code held} needs of a locked row of dispatch. */
  public static List<Field<?>> ofDispatch(String alias) {
    return COLUMNS.stream().<Field<?>>map(column -> column(alias, column)).toList();
  }

  /** Returns the steps from {@code held} to {@code done}. */
  public static List<CommonTableExpression<?>> ctes() {
    return List.of(facts(), judged(), decided(), goOn(), end(), done(), close(), tell());
  }

  /** The table of the protocol: the first line that applies. */
  private static Field<String> next() {
    Condition isCanceled = judged(DISPATCH.CANCEL_REQUESTED_AT).isNotNull();
    Condition isInDoubt = condition(judged(DOUBT));
    Condition isReconciled = safetyIs(ProviderSafety.reconcile_before_retry);
    Condition isManual = safetyIs(ProviderSafety.manual_resolution);
    Condition isProven = is(judged(EXIT), Exit.SUCCEEDED, Decision.APPLIED);
    Condition isRefuted = is(judged(EXIT), Decision.NOT_APPLIED);
    Condition isOver = is(judged(EXIT), Exit.NO_EFFECT, Decision.CANCELED);
    Condition mayNotBeRepeated =
        isInDoubt.and(isReconciled.or(isManual)).or(isRefuted.and(isManual));
    return when(isProven.andNot(condition(judged(IS_UNKNOWN))), inline(SUCCEEDED))
        .when(condition(judged(DISABLED)).andNot(isCanceled), to(SuspendReason.scope_disabled))
        .when(isDeclinedTooOften().andNot(isCanceled), to(SuspendReason.contract_unavailable))
        .when(
            hasTimeAndAttempts().andNot(isCanceled.or(isOver).or(mayNotBeRepeated)), inline(READY))
        .when(isInDoubt.and(isReconciled), to(SuspendReason.reconciliation_required))
        .when(isInDoubt.and(isManual), to(SuspendReason.manual_resolution))
        .when(isInDoubt, to(SuspendReason.ambiguous_outcome))
        .when(isCanceled, inline(CANCELED))
        .when(isRefuted.and(isManual), to(SuspendReason.manual_resolution))
        .otherwise(inline(FAILED));
  }

  private static Condition isDeclinedTooOften() {
    return is(judged(EXIT), Exit.UNAVAILABLE)
        .and(judged(DISPATCH.DECODE_FAILURE_COUNT).ge(inline((short) (MOST_DECLINED - 1))));
  }

  /** A plan without a further slot has no retry time. */
  private static Condition hasTimeAndAttempts() {
    Field<Instant> limit = least(judged(DISPATCH.DEADLINE_AT), judged(DISPATCH.START_DEADLINE_AT));
    return judged(COUNTED)
        .lt(judged(CONTRACT.MAX_ATTEMPTS))
        .and(condition("({0} < coalesce({1}, 'infinity'))", judged(RETRY_AT), limit));
  }

  private static CommonTableExpression<?> facts() {
    Field<String> exit = held(EXIT);
    Condition isPermitted = held(DISPATCH.STATE).eq(inline(DispatchState.leased));
    Condition isInTime =
        condition("({0} <= {1}) is not true", held(DISPATCH.DEADLINE_AT), held(NOW));
    Condition isKnown = is(exit, WITHOUT_EFFECT).or(is(exit, Exit.SUCCEEDED).and(isInTime));
    Condition isFree =
        is(exit, Exit.CLAIM_RELEASED, Exit.POSTPONED, Exit.UNAVAILABLE)
            .or(
                is(exit, Exit.LOST)
                    .and(held(DISPATCH.LOST_LEASE_COUNT).lt(inline((short) MOST_LOST))));
    Field<Integer> counted =
        when(isFree, held(DISPATCH.ATTEMPT).minus(inline(1)))
            .when(
                is(exit, Decision.RETRIED),
                least(
                    held(DISPATCH.ATTEMPT),
                    column("contract", CONTRACT.MAX_ATTEMPTS).minus(inline(1))))
            .otherwise(held(DISPATCH.ATTEMPT));
    Table<?> contract =
        select(
                CONTRACT.PROVIDER_SAFETY,
                CONTRACT.MAX_ATTEMPTS,
                CONTRACT.RETRY_INITIAL,
                CONTRACT.RETRY_MAXIMUM,
                CONTRACT.LEASE_DURATION,
                CONTRACT.ATTEMPT_OFFSETS)
            .from(CONTRACT)
            .where(CONTRACT.CONTRACT_KEY.eq(held(DISPATCH.CONTRACT_KEY)))
            .offset(inline(0)) // keeps it a look-up by key for each row
            .asTable("contract");
    return name("facts")
        .asMaterialized(
            select(
                    cte(HELD).asterisk(),
                    contract.asterisk(),
                    field(isPermitted).as(IS_PERMITTED),
                    field(isPermitted.andNot(isKnown)).as(IS_UNKNOWN),
                    counted.as(COUNTED))
                .from(cte(HELD), lateral(contract)));
  }

  private static CommonTableExpression<?> judged() {
    Condition isInDoubt =
        is(facts(EXIT), Decision.NOT_APPLIED)
            .not()
            .and(condition(facts(DISPATCH.AMBIGUOUS)).or(condition(facts(IS_UNKNOWN))));
    return name("judged")
        .asMaterialized(
            select(cte("facts").asterisk(), field(isInDoubt).as(DOUBT), retryAt().as(RETRY_AT))
                .from(cte("facts")));
  }

  private static Field<Instant> retryAt() {
    Field<String> exit = facts(EXIT);
    return when(
            is(exit, Exit.RETRY, Exit.UNKNOWN, Exit.SUCCEEDED)
                .and(facts(CONTRACT.ATTEMPT_OFFSETS).isNotNull()),
            nextSlot())
        .when(
            is(exit, Exit.RETRY, Exit.UNKNOWN, Exit.SUCCEEDED, Exit.LOST), afterPause(retryDelay()))
        .when(is(exit, Exit.POSTPONED), afterPause(inline(PAUSE_OF_A_POSTPONED)))
        .when(
            is(exit, Exit.UNAVAILABLE),
            afterPause(least(inline(LONGEST_PAUSE), doubled(facts(DISPATCH.DECODE_FAILURE_COUNT)))))
        .otherwise(facts(NOW));
  }

  /**
   * The first slot of an attempt plan that is still to come and whose number is above that of the
   * attempt: those that went by are passed over.
   */
  private static Field<Instant> nextSlot() {
    return field(
        "(select min({0} + make_interval(secs => slot.micros / 1e6)) from unnest({1}) with"
            + " ordinality as slot (micros, number) where slot.number > {2} and {0} +"
            + " make_interval(secs => slot.micros / 1e6) > {3})",
        SQLDataType.INSTANT,
        facts(WORK.ENQUEUED_AT),
        facts(CONTRACT.ATTEMPT_OFFSETS),
        facts(COUNTED),
        facts(NOW));
  }

  private static Field<Double> retryDelay() {
    return least(
        Times.seconds(facts(CONTRACT.RETRY_MAXIMUM)),
        Times.seconds(facts(CONTRACT.RETRY_INITIAL))
            .times(doubled(facts(DISPATCH.ATTEMPT).minus(inline(1)))));
  }

  private static Field<Double> doubled(Field<? extends Number> times) {
    return SessionSettings.function(
        "power",
        SQLDataType.DOUBLE,
        inline(2.0),
        least(greatest(times.cast(SQLDataType.INTEGER), inline(0)), inline(ENOUGH_DOUBLINGS)));
  }

  private static Field<Instant> afterPause(Field<Double> seconds) {
    return field("({0} + make_interval(secs => {1}))", SQLDataType.INSTANT, facts(NOW), seconds);
  }

  private static CommonTableExpression<?> decided() {
    return name("decided")
        .asMaterialized(select(cte("judged").asterisk(), next().as(NEXT)).from(cte("judged")));
  }

  private static CommonTableExpression<?> goOn() {
    Field<String> next = decided(NEXT);
    Condition isReady = next.eq(inline(READY));
    Condition wasSuspended = decided(DISPATCH.STATE).eq(inline(DispatchState.suspended));
    Field<Instant> mayBeAskedAt =
        Times.plus(
            decided(NOW),
            greatest(decided(CONTRACT.RETRY_INITIAL), decided(CONTRACT.LEASE_DURATION)));
    return name("went_on")
        .as(
            update(DISPATCH)
                .set(
                    DISPATCH.STATE,
                    when(isReady, inline(DispatchState.ready))
                        .otherwise(inline(DispatchState.suspended)))
                .set(DISPATCH.REASON, when(isReady.not(), next.cast(DISPATCH.REASON.getDataType())))
                .set(
                    DISPATCH.DUE_AT,
                    when(
                            is(decided(EXIT), Exit.CLAIM_RELEASED, Decision.RELEASED)
                                .and(isReady)
                                .or(wasSuspended.andNot(isReady)),
                            decided(DISPATCH.DUE_AT))
                        .when(isReady, decided(RETRY_AT))
                        .otherwise(decided(NOW)))
                .set(
                    DISPATCH.RECONCILE_AT,
                    when(
                        condition(decided(DOUBT))
                            .andNot(isReady)
                            .and(
                                decided(CONTRACT.PROVIDER_SAFETY)
                                    .ne(inline(ProviderSafety.manual_resolution))),
                        DSL.coalesce(decided(DISPATCH.RECONCILE_AT), mayBeAskedAt)))
                .set(
                    DISPATCH.RECONCILE_COUNT,
                    when(isReady, inline((short) 0)).otherwise(DISPATCH.RECONCILE_COUNT))
                .set(DISPATCH.EPOCH_NO, decided(DISPATCH.EPOCH_NO))
                .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
                .set(DISPATCH.ATTEMPT, decided(COUNTED))
                .set(
                    DISPATCH.LOST_LEASE_COUNT,
                    when(
                            is(decided(EXIT), Exit.LOST)
                                .and(DISPATCH.LOST_LEASE_COUNT.lt(inline((short) MOST_LOST))),
                            DISPATCH.LOST_LEASE_COUNT.plus(inline((short) 1)))
                        .otherwise(DISPATCH.LOST_LEASE_COUNT))
                .set(
                    DISPATCH.DECODE_FAILURE_COUNT,
                    when(
                            is(decided(EXIT), Exit.UNAVAILABLE),
                            DISPATCH.DECODE_FAILURE_COUNT.plus(inline((short) 1)))
                        .otherwise(inline((short) 0)))
                .set(DISPATCH.AMBIGUOUS, decided(DOUBT))
                .set(DISPATCH.CANCEL_REQUESTED_AT, decided(DISPATCH.CANCEL_REQUESTED_AT))
                .set(DISPATCH.START_DEADLINE_AT, decided(DISPATCH.START_DEADLINE_AT))
                .set(DISPATCH.LEASE_OWNER, inline(null, DISPATCH.LEASE_OWNER))
                .set(DISPATCH.LEASED_AT, inline(null, DISPATCH.LEASED_AT))
                .set(DISPATCH.LEASE_EXPIRES_AT, inline(null, DISPATCH.LEASE_EXPIRES_AT))
                .from(cte("decided"))
                .where(isTheDecided())
                .and(next.notIn(ENDS))
                .returning(written()));
  }

  private static CommonTableExpression<?> end() {
    return name("ended")
        .as(
            deleteFrom(DISPATCH)
                .using(cte("decided"))
                .where(isTheDecided())
                .and(decided(NEXT).in(ENDS))
                .returning(written()));
  }

  /** By key and not by place: a row that changed before its lock has a place that is not seen. */
  private static Condition isTheDecided() {
    return isScope(DISPATCH.SCOPE_KEY, decided(DISPATCH.SCOPE_KEY))
        .and(DISPATCH.WORK_ID.eq(decided(DISPATCH.WORK_ID)));
  }

  private static List<Field<?>> written() {
    return List.of(
        DISPATCH.SCOPE_KEY,
        DISPATCH.WORK_ID,
        DISPATCH.LEASE_GENERATION,
        DISPATCH.REVISION,
        DISPATCH.DEADLINE_AT,
        decided(DISPATCH.STATE),
        decided(NUMBER),
        decided(EXIT),
        when(
                is(decided(EXIT), Exit.SUCCEEDED).and(condition(decided(IS_UNKNOWN))),
                inline(SUCCEEDED_TOO_LATE))
            .otherwise(decided(CODE))
            .as(CODE),
        decided(RESULT),
        decided(NOW),
        decided(IS_PERMITTED),
        decided(IS_UNKNOWN),
        decided(NEXT));
  }

  private static CommonTableExpression<?> done() {
    return name(DONE)
        .asMaterialized(
            select(cte("went_on").asterisk())
                .from(cte("went_on"))
                .unionAll(select(cte("ended").asterisk()).from(cte("ended"))));
  }

  private static CommonTableExpression<?> close() {
    return name("closed")
        .as(
            update(WORK)
                .set(WORK.FINAL_STATE, done(NEXT).cast(WORK.FINAL_STATE.getDataType()))
                .set(WORK.FINISHED_AT, done(NOW))
                .set(WORK.REVISION, done(DISPATCH.REVISION).plus(inline(1)))
                .set(WORK.CODE, done(CODE))
                .set(WORK.DEADLINE_AT, done(DISPATCH.DEADLINE_AT))
                .from(cte(DONE))
                .where(isScope(WORK.SCOPE_KEY, done(DISPATCH.SCOPE_KEY)))
                .and(WORK.WORK_ID.eq(done(DISPATCH.WORK_ID)))
                .and(done(NEXT).in(inline(FAILED), inline(CANCELED)))
                .returning(WORK.WORK_ID));
  }

  /**
   * Failed and canceled are told by work, a retry and a success by their permit. A decision has an
   * entry of its own, with who and why.
   */
  private static CommonTableExpression<?> tell() {
    return name("told")
        .as(
            insertInto(
                    WORK_EVENT,
                    WORK_EVENT.RECORDED_AT,
                    WORK_EVENT.SCOPE_KEY,
                    WORK_EVENT.LEASE_GENERATION,
                    WORK_EVENT.WORK_ID,
                    WORK_EVENT.EVENT,
                    WORK_EVENT.CODE,
                    WORK_EVENT.REASON)
                .select(
                    select(
                            done(NOW),
                            done(DISPATCH.SCOPE_KEY),
                            done(DISPATCH.LEASE_GENERATION),
                            done(DISPATCH.WORK_ID),
                            inline("suspended"),
                            done(CODE),
                            done(NEXT))
                        .from(cte(DONE))
                        .where(is(done(EXIT), Exit.values()))
                        .and(done(NEXT).notIn(ENDS))
                        .and(done(NEXT).ne(inline(READY))))
                .returning(WORK_EVENT.WORK_ID));
  }

  /** Returns the state of the claim's own permit, for the statement that settles it. */
  static Field<PermitState> settled() {
    return when(done(NEXT).eq(inline(SUCCEEDED)), inline(PermitState.applied))
        .when(condition(done(IS_UNKNOWN)), inline(PermitState.unresolved))
        .otherwise(inline(PermitState.no_effect));
  }

  /** Returns a column of {@code done}. */
  public static <T> Field<T> done(Field<T> column) {
    return column(DONE, column);
  }

  private static Condition is(Field<String> exit, Enum<?>... constants) {
    return exit.in(Arrays.stream(constants).map(constant -> inline(text(constant))).toList());
  }

  private static Condition safetyIs(ProviderSafety safety) {
    return judged(CONTRACT.PROVIDER_SAFETY).eq(inline(safety));
  }

  private static Field<String> to(SuspendReason reason) {
    return inline(reason.getLiteral());
  }

  private static <T> Field<T> held(Field<T> column) {
    return column(HELD, column);
  }

  private static <T> Field<T> facts(Field<T> column) {
    return column("facts", column);
  }

  private static <T> Field<T> judged(Field<T> column) {
    return column("judged", column);
  }

  private static <T> Field<T> decided(Field<T> column) {
    return column("decided", column);
  }
}
