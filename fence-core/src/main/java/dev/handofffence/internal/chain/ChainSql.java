package dev.handofffence.internal.chain;

import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.when;

import dev.handofffence.Effect;
import dev.handofffence.WorkRequest;
import dev.handofffence.generated.Routines;
import dev.handofffence.internal.enqueue.NewWork;
import dev.handofffence.internal.jobs.BoundRowsSql;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.FindJobSql;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ServerSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Finds the jobs that are to be replaced, and links them with their replacements. */
final class ChainSql {

  /** A finished job, with the provider key and the request of its replacement. */
  record Candidate(UUID id, UUID providerKey, WorkRequest<?, ?> request) {}

  /** A job and its replacement. */
  record Link(UUID earlier, NewWork later, Effect earlierEffect) {}

  private static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  private static final Param<String> SCOPE_ID = param("scope_id", SQLDataType.CLOB);
  private static final Param<String> CONTRACT = param("contract", SQLDataType.CLOB);

  /** The key of a job's replacement, or null if it has none. */
  static final Field<String> REPLACEMENT_KEY = replacementKey();

  private static final ArrayColumn<String, String> KEY =
      ArrayColumn.of("given", "key", SQLDataType.CLOB, key -> key);
  private static final ArrayTable<String> KEYS = new ArrayTable<>(List.of(KEY));
  private static final Statement FIND = byKey();

  private static final ArrayColumn<Candidate, UUID> ID =
      ArrayColumn.of("given", "id", SQLDataType.UUID, Candidate::id);
  private static final ArrayColumn<Candidate, UUID> PROVIDER_KEY =
      ArrayColumn.of("given", "provider_key", SQLDataType.UUID, Candidate::providerKey);
  private static final ArrayColumn<Candidate, String> NEW_CONTRACT =
      ArrayColumn.of("given", "contract", SQLDataType.CLOB, it -> it.request.contract().name());
  private static final ArrayTable<Candidate> CANDIDATES =
      new ArrayTable<>(List.of(ID, PROVIDER_KEY, NEW_CONTRACT));

  /**
   * Whether a failover has lost a replacement with another contract, which may have had its effect.
   * One with the same contract needs no check, because the new job inherits its unmatched facts.
   */
  static final Field<Boolean> HAS_EFFECT_ELSEWHERE =
      when(
              ServerSql.FAILOVER_NO.gt(inline(0)),
              Routines.hasEffectElsewhere(PROVIDER_KEY.field(), NEW_CONTRACT.field()))
          .otherwise(inline(false))
          .as("has_effect_elsewhere");

  private static final Statement STATES = states();
  private static final Script LOCK_AND_READ = Script.of(lockInOrder(), STATES);

  private static final BoundRowsSql<Link> EARLIER_JOBS =
      new BoundRowsSql<Link>(WORK)
          .set(WORK.SCOPE_KEY, link -> link.later.scopeKey())
          .set(WORK.WORK_ID, Link::earlier)
          .set(WORK.REPLACED_BY, link -> link.later.id());
  private static final BoundRowsSql<Link> LATER_JOBS =
      new BoundRowsSql<Link>(WORK)
          .set(WORK.SCOPE_KEY, link -> link.later.scopeKey())
          .set(WORK.WORK_ID, link -> link.later.id())
          .set(WORK.REPLACES, Link::earlier)
          .setEnum(WORK.EARLIER_EFFECT, Link::earlierEffect);
  private static final BoundRowsSql<Link> EVENTS =
      new BoundRowsSql<Link>(WORK_EVENT)
          .set(WORK_EVENT.SCOPE_KEY, link -> link.later.scopeKey())
          .set(WORK_EVENT.WORK_ID, Link::earlier)
          .set(WORK_EVENT.LEASE_GENERATION, _ -> 0)
          .set(WORK_EVENT.EVENT, _ -> "replaced")
          .set(WORK_EVENT.ACTOR, _ -> "application");

  private static final Script LINK_EARLIER =
      Script.of(Statement.of(EARLIER_JOBS.update(noCondition(), Set.of())));
  private static final Script LINK_LATER =
      Script.of(Statement.of(LATER_JOBS.update(noCondition(), Set.of())));
  private static final Script ADD_EVENTS = Script.of(Statement.of(EVENTS.insert(noCondition())));

  private ChainSql() {}

  /** Reads the jobs with the given keys, without a lock. */
  static Rows find(Connection transaction, String scope, String contract, List<String> keys)
      throws SQLException {
    Binds binds = KEYS.bind(binds(scope), keys).set(CONTRACT, contract);
    return RoundTrip.execute(transaction, PlannerSql.withoutSort(FIND), binds).of(FIND);
  }

  /** Locks jobs, and then reads their states with the columns that {@code AnswerSql} needs. */
  static Rows lock(Connection transaction, String scope, List<Candidate> jobs) throws SQLException {
    Binds binds = CANDIDATES.bind(binds(scope), jobs);
    return RoundTrip.execute(transaction, LOCK_AND_READ, binds).of(STATES);
  }

  /** Returns which candidate a row of {@link #lock} is about. */
  static int indexOf(Row job) {
    return CANDIDATES.indexOf(job);
  }

  static void link(Connection transaction, List<Link> links) throws SQLException {
    new RoundTrip()
        .add(LINK_EARLIER, EARLIER_JOBS.bind(links))
        .add(LINK_LATER, LATER_JOBS.bind(links))
        .add(ADD_EVENTS, EVENTS.bind(links))
        .send(transaction);
  }

  private static Binds binds(String scope) {
    return new Binds().set(SCOPE_KEY, ScopeKey.of(scope)).set(SCOPE_ID, scope);
  }

  /** Also compares the scope's name, because two names can hash to the same scope key. */
  private static Statement byKey() {
    Table<?> job =
        FindJobSql.byKey(
                select(
                    WORK.IDEMPOTENCY_KEY,
                    WORK.WORK_ID,
                    WORK.PROVIDER_KEY,
                    WORK.EFFECT,
                    REPLACEMENT_KEY),
                SCOPE_KEY,
                CONTRACT,
                KEY.field())
            .asTable("job");
    Field<String> name =
        field(select(SCOPE.SCOPE_ID).from(SCOPE).where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY)));
    return Statement.ofRows(
        select(job.fields()).from(KEYS.table(), lateral(job)).where(name.eq(SCOPE_ID)));
  }

  private static Field<String> replacementKey() {
    var later = WORK.as("later");
    return select(later.IDEMPOTENCY_KEY)
        .from(later)
        .where(later.SCOPE_KEY.eq(WORK.SCOPE_KEY), later.WORK_ID.eq(WORK.REPLACED_BY))
        .asField("replacement_key");
  }

  private static Condition isCandidate() {
    return WORK.SCOPE_KEY.eq(SCOPE_KEY).and(WORK.WORK_ID.eq(ID.field()));
  }

  private static Statement lockInOrder() {
    Table<?> ordered =
        select(ID.field()).from(CANDIDATES.table()).orderBy(ID.field()).asTable("given");
    Table<?> locked =
        selectOne().from(WORK).where(isCandidate()).forNoKeyUpdate().asTable("locked");
    return Statement.of(selectOne().from(ordered, lateral(locked)));
  }

  private static Statement states() {
    Table<?> state =
        select(
                WORK_STATE.WORK_ID,
                WORK_STATE.STATE,
                WORK_STATE.EFFECT,
                WORK_STATE.AMBIGUOUS,
                WORK_STATE.IS_CURRENT,
                WORK_STATE.REVISION,
                WORK_STATE.CANCEL_REQUESTED_AT,
                FindJobSql.HAS_PENDING_FAILOVER)
            .from(WORK_STATE)
            .where(WORK_STATE.SCOPE_KEY.eq(SCOPE_KEY), WORK_STATE.WORK_ID.eq(ID.field()))
            .offset(inline(0))
            .asTable("state");
    Table<?> links =
        select(REPLACEMENT_KEY, WORK.EARLIER_EFFECT)
            .from(WORK)
            .where(isCandidate())
            .offset(inline(0))
            .asTable("links");
    return Statement.ofRows(
        select(CANDIDATES.ordinality(), HAS_EFFECT_ELSEWHERE, SCOPE_ID.as(SCOPE.SCOPE_ID))
            .select(state.fields())
            .select(links.fields())
            .from(CANDIDATES.table(), lateral(state), lateral(links))
            .where(column(state, WORK_STATE.STATE).isNotNull()));
  }
}
