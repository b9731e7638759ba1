package dev.handofffence.internal.reconcile;

import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.internal.query.OperatorSql.isBoundJob;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.internal.command.SendersSql;
import dev.handofffence.internal.lifecycle.Lookup.Sender;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Finds the workers that may still be running an attempt of a job. */
final class LiveWorkersSql {

  static final Param<UUID> PROVIDER_KEY = param("provider_key", SQLDataType.UUID);

  private static final Condition LISTS_JOB = PROVIDER_KEY.eq(any(WORKER.OVERDUE_JOBS));
  private static final Field<Boolean> IS_OVERDUE = field(isTrue(LISTS_JOB)).as("is_overdue");
  private static final Field<Boolean> IS_CONNECTED = named("is_connected", SQLDataType.BOOLEAN);

  static final Statement QUERY = query();

  private LiveWorkersSql() {}

  private static Statement query() {
    Table<?> senders =
        select(PERMIT.LEASE_OWNER)
            .from(PERMIT)
            .where(isBoundJob(PERMIT))
            .and(PERMIT.REPORT.eq(inline(FactKind.unanswered)))
            .union(
                select(WORKER.WORKER_ID)
                    .from(WORKER)
                    .where(WORKER.OVERDUE_JOBS.isNotNull())
                    .and(LISTS_JOB))
            .offset(inline(0)) // reads the locks only for these workers
            .asTable("sender");
    Field<UUID> id = column(senders, PERMIT.LEASE_OWNER);
    return Statement.ofRows(
        select(
                id,
                field(SendersSql.isConnected(id)).as(IS_CONNECTED),
                WORKER.HEARTBEAT_AT,
                IS_OVERDUE)
            .from(senders)
            .leftJoin(WORKER)
            .on(WORKER.WORKER_ID.eq(id))
            .orderBy(id));
  }

  static Sender worker(Row row) {
    return new Sender(
        row.get(PERMIT.LEASE_OWNER),
        row.get(IS_CONNECTED),
        row.get(WORKER.HEARTBEAT_AT),
        row.get(IS_OVERDUE));
  }
}
