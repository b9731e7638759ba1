package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.REMOVE_EXPIRED_KEYS;
import static dev.handofffence.generated.Tables.REMOVE_FINISHED_WORK;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.tables.RemoveExpiredKeys;
import dev.handofffence.generated.tables.RemoveFinishedWork;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The functions of the retention role: one short transaction each. */
final class RetentionSql {

  private static final Param<Long> KEEP_SECONDS = param("keep_seconds", SQLDataType.BIGINT);
  private static final Param<Long> FROM_SCOPE = param("from_scope", SQLDataType.BIGINT);
  private static final Param<UUID> AFTER_WORK = param("after_work", SQLDataType.UUID);
  private static final Param<Integer> MAX_ROWS = param("max_rows", SQLDataType.INTEGER);

  static final RemoveFinishedWork WORK =
      REMOVE_FINISHED_WORK(
          KEEP_SECONDS,
          param("states", SQLDataType.CLOB.array()),
          FROM_SCOPE,
          AFTER_WORK,
          MAX_ROWS);

  static final RemoveExpiredKeys IDENTITIES =
      REMOVE_EXPIRED_KEYS(KEEP_SECONDS, FROM_SCOPE, AFTER_WORK, MAX_ROWS);

  static final Field<Integer> REMOVED_WORKERS =
      Routines.removeWorkers(KEEP_SECONDS, MAX_ROWS).as("removed");

  static final Script REMOVE_WORK =
      Script.of(
          Statement.ofRows(
              select(WORK.SCOPE, WORK.LAST_WORK, WORK.EXAMINED, WORK.REMOVED).from(WORK)));

  static final Script REMOVE_IDENTITIES_OF_WORK =
      Script.of(
          Statement.ofRows(
              select(
                      IDENTITIES.SCOPE,
                      IDENTITIES.LAST_WORK,
                      IDENTITIES.EXAMINED,
                      IDENTITIES.REMOVED,
                      IDENTITIES.REMOVED_COMMANDS)
                  .from(IDENTITIES)));

  static final Script REMOVE_WORKERS = Script.of(Statement.ofRows(select(REMOVED_WORKERS)));

  private RetentionSql() {}
}
