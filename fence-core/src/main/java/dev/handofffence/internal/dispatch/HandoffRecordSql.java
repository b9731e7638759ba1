package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.HANDOFF;
import static dev.handofffence.generated.Tables.STORE;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectCount;

import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.generated.tables.Dispatch;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;

/**
 * Conditions on handoff records. Lease recovery uses them to decide whether an attempt may have
 * called the provider (protocol section 4).
 */
public final class HandoffRecordSql {
  private HandoffRecordSql() {}

  /** Matches the handoff records of a claim. */
  public static Condition belongsTo(
      Field<Long> scopeKey, Field<UUID> workId, Field<Integer> generation) {
    return HANDOFF
        .SCOPE_KEY
        .eq(scopeKey)
        .and(HANDOFF.WORK_ID.eq(workId))
        .and(HANDOFF.LEASE_GENERATION.eq(generation));
  }

  /**
   * Matches if the lack of a handoff record proves that the job's current attempt sent nothing. An
   * <em>earlier statement</em> must have locked the dispatch row or the scope; otherwise a handoff
   * could commit after this statement took its snapshot.
   *
   * <p>Three kinds of jobs never match, even without a record. Idempotent jobs may send without a
   * handoff. Ambiguous jobs and jobs of an older epoch may have lost their handoff record in a
   * failover or restore.
   */
  public static Condition provesNoEffect(Dispatch row) {
    // These are scalar subqueries, because PostgreSQL may scan the whole table for an EXISTS.
    Field<ProviderSafety> safety = ContractSql.lookup(CONTRACT.PROVIDER_SAFETY, row.CONTRACT_KEY);
    Field<Integer> handoffs =
        field(
            selectCount()
                .from(HANDOFF)
                .where(belongsTo(row.SCOPE_KEY, row.WORK_ID, row.LEASE_GENERATION)));
    return safety
        .ne(inline(ProviderSafety.idempotent))
        .andNot(row.AMBIGUOUS)
        .and(row.EPOCH_NO.eq(select(STORE.EPOCH_NO).from(STORE)))
        .and(handoffs.eq(inline(0)));
  }
}
