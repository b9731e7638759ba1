package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.WORK_EVENT;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;

import java.time.Instant;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.InsertReturningStep;
import org.jooq.Record8;
import org.jooq.Select;

/** Adds entries to the history of jobs, which is stored in {@code durable.work_event}. */
public final class HistorySql {

  /** SQL NULL, for an entry without an actor or a reason. */
  public static final Field<String> NONE = inline(null, WORK_EVENT.ACTOR);

  private HistorySql() {}

  /**
   * Inserts one entry for each row of a query. The query must select the time, scope key, lease
   * generation, job ID, event, code, actor and reason, in that order.
   */
  public static InsertReturningStep<?> insert(
      Select<Record8<Instant, Long, Integer, UUID, String, String, String, String>> entries) {
    return insertInto(
            WORK_EVENT,
            WORK_EVENT.RECORDED_AT,
            WORK_EVENT.SCOPE_KEY,
            WORK_EVENT.LEASE_GENERATION,
            WORK_EVENT.WORK_ID,
            WORK_EVENT.EVENT,
            WORK_EVENT.CODE,
            WORK_EVENT.ACTOR,
            WORK_EVENT.REASON)
        .select(entries);
  }
}
