package dev.handofffence.internal.operations.admin;

import static dev.handofffence.generated.Tables.REMOVE_EXPIRED_KEYS;
import static dev.handofffence.generated.Tables.REMOVE_FINISHED_WORK;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectDistinct;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.Tables;
import dev.handofffence.generated.routines.RecordPurge;
import dev.handofffence.generated.tables.EraseScope;
import dev.handofffence.generated.tables.EraseWork;
import dev.handofffence.generated.tables.RemoveExpiredKeys;
import dev.handofffence.generated.tables.RemoveFinishedWork;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.Statement;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Calls to the SQL functions that purge and erase data. Each call is one short transaction. */
final class RetentionSql {

  static final Param<Long> TTL_SECONDS = param("ttl_seconds", SQLDataType.BIGINT);

  static final Param<String> CONTRACT = param("contract", SQLDataType.CLOB);

  /** The job ID after which a batch starts. */
  static final Param<UUID> AFTER_WORK = param("after_work", SQLDataType.UUID);

  static final Param<Integer> MAX_ROWS = param("max_rows", SQLDataType.INTEGER);

  /** The function call that purges a batch of finished jobs. */
  static final RemoveFinishedWork WORK =
      REMOVE_FINISHED_WORK(TTL_SECONDS, CONTRACT, AFTER_WORK, MAX_ROWS);

  /** The function call that deletes a batch of tombstones. */
  static final RemoveExpiredKeys KEYS =
      REMOVE_EXPIRED_KEYS(TTL_SECONDS, CONTRACT, AFTER_WORK, MAX_ROWS);

  static final Field<Integer> REMOVED_WORKERS =
      Routines.removeWorkers(TTL_SECONDS, MAX_ROWS).as("removed");

  static final Param<String> POLICY = param("policy", SQLDataType.CLOB);

  static final Statement RECORD_PURGE =
      Statement.of(
          select(new FunctionCall(new RecordPurge()).set(RecordPurge.POLICY, POLICY).build()));

  static final Statement REMOVE_WORK =
      Statement.ofRows(select(WORK.LAST_WORK, WORK.EXAMINED, WORK.REMOVED).from(WORK));

  static final Statement REMOVE_KEYS =
      Statement.ofRows(select(KEYS.LAST_WORK, KEYS.EXAMINED, KEYS.REMOVED).from(KEYS));

  static final Field<Integer> REMOVED_COMMANDS =
      Routines.removeCommands(TTL_SECONDS, MAX_ROWS).as("removed");

  static final Statement REMOVE_COMMANDS = Statement.ofRows(select(REMOVED_COMMANDS));

  static final Statement CONTRACT_NAMES =
      Statement.ofRows(selectDistinct(Tables.CONTRACT.NAME).from(Tables.CONTRACT));

  static final Statement REMOVE_WORKERS = Statement.ofRows(select(REMOVED_WORKERS));

  static final Param<String> SCOPE = param("scope", SQLDataType.CLOB);
  static final Param<String> KEY = param("key", SQLDataType.CLOB);
  static final Param<String> ACTOR = param("actor", SQLDataType.CLOB);
  static final Param<String> REASON = param("reason", SQLDataType.CLOB);

  static final EraseWork ERASED_WORK = Tables.ERASE_WORK(SCOPE, CONTRACT, KEY, ACTOR, REASON);
  static final EraseScope ERASED_SCOPE = Tables.ERASE_SCOPE(SCOPE, AFTER_WORK, ACTOR, REASON);

  static final Statement ERASE_WORK =
      Statement.ofRows(select(ERASED_WORK.REFUSAL).from(ERASED_WORK));

  static final Statement ERASE_SCOPE =
      Statement.ofRows(
          select(ERASED_SCOPE.REFUSAL, ERASED_SCOPE.ERASED, ERASED_SCOPE.LAST_WORK)
              .from(ERASED_SCOPE));

  private RetentionSql() {}
}
