package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.OPEN_FOREIGN_OPERATION;
import static dev.handofffence.generated.Tables.UNMATCHED_OUTCOME;
import static dev.handofffence.internal.jobs.MatchSql.ALL_SCOPES;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.scopeKeyEquals;
import static dev.handofffence.internal.sql.Conditions.holds;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.row;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;

import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.generated.tables.UnmatchedOutcome;
import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.ReportedAmount;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.operator.ForeignOperation;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Lists and acknowledges the foreign operations, which are the facts without a job. */
final class ForeignOperationSql {

  static final Param<Instant> RECORDED_AT = param("recorded_at", SQLDataType.INSTANT);
  static final Param<UUID> OUTCOME_ID = param("outcome_id", SQLDataType.UUID);
  static final Param<String> REFERENCE = param("reference", SQLDataType.CLOB);

  private static final ArrayColumn<ForeignOperation, UUID> GIVEN_ID =
      ArrayColumn.of("given", "id", SQLDataType.UUID, ForeignOperation::id);

  /** The operations to acknowledge. */
  static final ArrayTable<ForeignOperation> GIVEN = new ArrayTable<>(List.of(GIVEN_ID));

  static final Statement LIST_FOREIGN =
      Statement.ofRows(
          select(ConflictGroupSql.OPERATION_COLUMNS)
              .from(OPEN_FOREIGN_OPERATION)
              .where(
                  row(OPEN_FOREIGN_OPERATION.RECORDED_AT, OPEN_FOREIGN_OPERATION.ID)
                      .lt(RECORDED_AT, OUTCOME_ID))
              .orderBy(OPEN_FOREIGN_OPERATION.RECORDED_AT.desc(), OPEN_FOREIGN_OPERATION.ID.desc())
              .limit(ScopedSql.ROW_LIMIT));

  static final Statement WITH_REFERENCE =
      Statement.ofRows(
          select(ConflictGroupSql.OPERATION_COLUMNS)
              .from(OPEN_FOREIGN_OPERATION)
              .where(OPEN_FOREIGN_OPERATION.REFERENCE.eq(REFERENCE))
              .orderBy(OPEN_FOREIGN_OPERATION.RECORDED_AT.desc(), OPEN_FOREIGN_OPERATION.ID.desc())
              .limit(ScopedSql.ROW_LIMIT));

  /** Returns a row if the foreign operation exists and has not been acknowledged. */
  static final Statement FIND_FOREIGN =
      Statement.ofRows(
          select(OPEN_FOREIGN_OPERATION.ID)
              .from(OPEN_FOREIGN_OPERATION)
              .where(OPEN_FOREIGN_OPERATION.RECORDED_AT.eq(RECORDED_AT))
              .and(OPEN_FOREIGN_OPERATION.ID.eq(OUTCOME_ID)));

  /**
   * Acknowledges foreign operations. Clearing {@code check_at} stops the workers from looking for
   * their jobs. Returns the IDs of those that were open.
   */
  static final Statement ACKNOWLEDGE_FOREIGN = acknowledge();

  private ForeignOperationSql() {}

  /** Looks up each ID by itself. With {@code id = any (...)}, PostgreSQL 16 may read the scope. */
  private static Statement acknowledge() {
    UnmatchedOutcome each = UNMATCHED_OUTCOME.as("u");
    Table<?> row =
        select(each.SCOPE_KEY, each.ID)
            .from(each)
            .where(each.SCOPE_KEY.eq(SCOPE_KEY))
            .and(each.ID.eq(GIVEN_ID.field()))
            .and(holds(each.ACKNOWLEDGED_AT.isNull()))
            .forNoKeyUpdate()
            .asTable("u");
    Table<?> locked = select(row.fields()).from(GIVEN.table(), lateral(row)).asTable("locked");
    return Statement.ofRows(
        update(UNMATCHED_OUTCOME)
            .set(UNMATCHED_OUTCOME.ACKNOWLEDGED_AT, ScopedSql.NOW)
            .set(UNMATCHED_OUTCOME.CHECK_AT, inline((Instant) null, SQLDataType.INSTANT))
            .set(UNMATCHED_OUTCOME.ACTOR, CommandSql.ACTOR)
            .set(UNMATCHED_OUTCOME.REASON, CommandSql.REASON)
            .from(locked)
            .where(scopeKeyEquals(UNMATCHED_OUTCOME.SCOPE_KEY, column(locked, each.SCOPE_KEY)))
            .and(UNMATCHED_OUTCOME.ID.eq(column(locked, each.ID)))
            .returningResult(UNMATCHED_OUTCOME.ID));
  }

  static ForeignOperation read(Row row, StoreCipher cipher) {
    var foreign = OPEN_FOREIGN_OPERATION;
    String scope = row.get(foreign.SCOPE_ID);
    Place place =
        Place.ofResult(
            scope == null ? ALL_SCOPES : ScopeKey.of(scope),
            row.get(foreign.CONTRACTS),
            row.get(foreign.PROVIDER_KEY));
    return new Views.ForeignOperation(
        row.get(foreign.ID),
        row.get(foreign.SOURCE),
        Optional.ofNullable(row.get(foreign.REFERENCE)),
        Optional.ofNullable(row.get(foreign.CODE))
            .filter(code ->
                row.get(foreign.KIND) == FactKind.rejected
                    || row.get(foreign.KIND) == FactKind.reversed),
        Optional.ofNullable(row.get(foreign.PROVIDER_KEY)),
        Optional.ofNullable(scope),
        List.of(row.get(foreign.CONTRACTS).split(",", -1)),
        row.get(foreign.RECORDED_AT),
        ReportedAmount.open(cipher, place, row.get(foreign.AMOUNT)),
        row.get(ConflictGroupSql.ID));
  }
}
