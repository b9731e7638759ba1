package dev.handofffence.internal.command;

import static dev.handofffence.generated.Tables.LIVE_WORKER;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static dev.handofffence.internal.store.ScopedSql.isBoundJob;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.generated.tables.Worker;
import dev.handofffence.internal.lifecycle.Lookup;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Reads what is known about the workers that may have run an attempt of a job. {@link Lookup}
 * decides whether one of them can still send.
 */
public final class SendersSql {

  private static final Worker SENDER = WORKER.as("sender");
  private static final Field<UUID> ID = named("sender_id", SQLDataType.UUID);
  private static final Field<Boolean> IS_CONNECTED = named("is_connected", SQLDataType.BOOLEAN);
  private static final Field<Boolean> IS_OVERDUE = named("is_overdue", SQLDataType.BOOLEAN);

  public static final Param<UUID> PROVIDER_KEY = param("provider_key", SQLDataType.UUID);

  /** Finds the workers that may still be running an attempt of one job. */
  public static final Statement OF_JOB = Statement.ofRows(ofJob(isBoundJob(PERMIT), PROVIDER_KEY));

  private SendersSql() {}

  public static Lookup.Sender sender(Row row) {
    return new Lookup.Sender(
        row.get(ID), row.get(IS_CONNECTED), row.get(SENDER.HEARTBEAT_AT), row.get(IS_OVERDUE));
  }

  /**
   * Whether a worker's process is still connected. A worker holds an advisory lock on each of its
   * permanent connections for this purpose. Behind a pooler it has no session of its own to hold
   * the lock, so its heartbeat counts instead.
   */
  private static Condition isConnected(Field<UUID> worker) {
    Worker pooled = WORKER.as("pooled");
    Field<Boolean> isPooledAndLive =
        field(
            select(pooled.POOLED)
                .from(pooled)
                .join(LIVE_WORKER)
                .on(LIVE_WORKER.WORKER_ID.eq(pooled.WORKER_ID))
                .where(pooled.WORKER_ID.eq(worker)));
    return isTrue(condition(isPooledAndLive).or(Routines.hasSession(worker)));
  }

  /**
   * Selects the rows for {@link #sender} of one job. They cover the workers of its ambiguous
   * attempts, and those that report the job as <em>overdue</em>. A worker's heartbeat does that by
   * listing the provider key of each attempt that has outlived its lease, and is still running or
   * has an unrecorded outcome.
   */
  public static Select<?> ofJob(Condition isOwnPermit, Field<UUID> providerKey) {
    Table<?> senders =
        select(PERMIT.LEASE_OWNER.as(ID))
            .from(PERMIT)
            .where(isOwnPermit)
            .and(PERMIT.REPORT.eq(inline(FactKind.ambiguous)))
            .union(
                select(WORKER.WORKER_ID)
                    .from(WORKER)
                    .where(WORKER.OVERDUE_JOBS.isNotNull())
                    .and(providerKey.eq(any(WORKER.OVERDUE_JOBS))))
            .offset(inline(0)) // reads the locks only for these workers
            .asTable("senders");
    Field<UUID> id = column(senders, ID);
    return select(id, field(isConnected(id)).as(IS_CONNECTED), SENDER.HEARTBEAT_AT)
        .select(field(isTrue(providerKey.eq(any(SENDER.OVERDUE_JOBS)))).as(IS_OVERDUE))
        .from(senders)
        .leftJoin(SENDER)
        .on(SENDER.WORKER_ID.eq(id))
        .orderBy(id);
  }
}
