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

/**
 * The statements with which retention removes old data in batches, and those with which an operator
 * erases a job or a scope. Each is one short transaction.
 */
final class RetentionSql {

  static final Param<String> CONTRACT = param("contract", SQLDataType.CLOB);

  /** The job ID after which a batch starts. */
  static final Param<UUID> AFTER_WORK = param("after_work", SQLDataType.UUID);

  // Retention

  static final Param<Long> TTL_SECONDS = param("ttl_seconds", SQLDataType.BIGINT);
  static final Param<Integer> MAX_ROWS = param("max_rows", SQLDataType.INTEGER);
  static final Param<String> POLICY = param("policy", SQLDataType.CLOB);

  /** Adds a purge and its policy to the audit trail. */
  static final Statement RECORD_PURGE =
      Statement.of(
          select(new FunctionCall(new RecordPurge()).set(RecordPurge.POLICY, POLICY).build()));

  /** Lists the contracts, which a purge visits one at a time. */
  static final Statement CONTRACT_NAMES =
      Statement.ofRows(selectDistinct(Tables.CONTRACT.NAME).from(Tables.CONTRACT));

  /** The function call that purges a batch of finished jobs. */
  static final RemoveFinishedWork JOB_BATCH =
      REMOVE_FINISHED_WORK(TTL_SECONDS, CONTRACT, AFTER_WORK, MAX_ROWS);

  static final Statement REMOVE_WORK =
      Statement.ofRows(
          select(JOB_BATCH.LAST_WORK, JOB_BATCH.EXAMINED, JOB_BATCH.REMOVED).from(JOB_BATCH));

  /** The function call that deletes a batch of tombstones. */
  static final RemoveExpiredKeys KEY_BATCH =
      REMOVE_EXPIRED_KEYS(TTL_SECONDS, CONTRACT, AFTER_WORK, MAX_ROWS);

  static final Statement REMOVE_KEYS =
      Statement.ofRows(
          select(KEY_BATCH.LAST_WORK, KEY_BATCH.EXAMINED, KEY_BATCH.REMOVED).from(KEY_BATCH));

  static final Field<Integer> REMOVED_WORKERS =
      Routines.removeWorkers(TTL_SECONDS, MAX_ROWS).as("removed");

  static final Statement REMOVE_WORKERS = Statement.ofRows(select(REMOVED_WORKERS));

  static final Field<Integer> REMOVED_COMMANDS =
      Routines.removeCommands(TTL_SECONDS, MAX_ROWS).as("removed");

  static final Statement REMOVE_COMMANDS = Statement.ofRows(select(REMOVED_COMMANDS));

  // Erasure

  static final Param<String> SCOPE = param("scope", SQLDataType.CLOB);
  static final Param<String> KEY = param("key", SQLDataType.CLOB);
  static final Param<String> ACTOR = param("actor", SQLDataType.CLOB);
  static final Param<String> REASON = param("reason", SQLDataType.CLOB);

  /** The function call that erases one job. */
  static final EraseWork JOB_ERASURE = Tables.ERASE_WORK(SCOPE, CONTRACT, KEY, ACTOR, REASON);

  static final Statement ERASE_WORK =
      Statement.ofRows(select(JOB_ERASURE.REFUSAL).from(JOB_ERASURE));

  /** The function call that erases the next batch of a scope's jobs. */
  static final EraseScope SCOPE_ERASURE = Tables.ERASE_SCOPE(SCOPE, AFTER_WORK, ACTOR, REASON);

  static final Statement ERASE_SCOPE =
      Statement.ofRows(
          select(SCOPE_ERASURE.REFUSAL, SCOPE_ERASURE.ERASED, SCOPE_ERASURE.LAST_WORK)
              .from(SCOPE_ERASURE));

  private RetentionSql() {}
}
