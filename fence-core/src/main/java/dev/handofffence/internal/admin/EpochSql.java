package dev.handofffence.internal.admin;

import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.STORE;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.with;

import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreSql;
import java.util.UUID;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Activating an epoch under its exclusive lock, and reading what is active then. */
final class EpochSql {

  static final String NEXT = "next_epoch";
  static final String EXPECTED = "expected_epoch";
  static final String ACTOR = "actor";
  static final String REASON = "reason";

  private static final Param<UUID> NEXT_PARAM = param(NEXT, SQLDataType.UUID);
  private static final Param<UUID> EXPECTED_PARAM = param(EXPECTED, SQLDataType.UUID);

  /** Replaces the expected epoch. */
  static final Script ROTATE =
      Script.of(
          Statement.of(select(StoreSql.flushesCommit(true))),
          StoreSql.lockExclusively(inline(StoreSql.EPOCH_LOCK_KEY)),
          activate(),
          StoreSql.READ);

  private EpochSql() {}

  /** Store row and activation in one statement: never one without the other. */
  private static Statement activate() {
    return Statement.of(
        with(name("activated")
                .as(
                    update(STORE)
                        .set(STORE.ACTIVE_EPOCH, NEXT_PARAM)
                        .set(STORE.EPOCH_NO, STORE.EPOCH_NO.plus(inline(1)))
                        .where(STORE.ACTIVE_EPOCH.eq(EXPECTED_PARAM))
                        .and(STORE.MIN_WRITER_VERSION.le(inline(StoreCheck.SCHEMA_VERSION)))
                        .and(STORE.SCHEMA_VERSION.ge(inline(StoreCheck.SCHEMA_VERSION)))
                        .returning(STORE.EPOCH_NO)))
            .insertInto(EPOCH)
            .columns(EPOCH.EPOCH_NO, EPOCH.EPOCH_, EPOCH.PREVIOUS_EPOCH, EPOCH.ACTOR, EPOCH.REASON)
            .select(
                select(
                        Columns.column("activated", STORE.EPOCH_NO),
                        NEXT_PARAM,
                        EXPECTED_PARAM,
                        param(ACTOR, SQLDataType.VARCHAR),
                        param(REASON, SQLDataType.VARCHAR))
                    .from(name("activated"))));
  }
}
