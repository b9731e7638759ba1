package dev.handofffence.internal.claim;

import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.routines.RecordResponses;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The statements with which a worker updates the flow control data of a provider. */
final class ProviderSql {

  static final Param<String[]> MANIFEST = param("manifest", SQLDataType.CLOB.array());

  /**
   * Stores the entries of the worker's manifest, and returns those that could not be stored. For
   * example, during a rolling deployment, a provider keeps its old limits as long as a live worker
   * still declares them.
   */
  static final Field<String[]> NOT_IN_EFFECT =
      Routines.declareProviders(MANIFEST).as("not_in_effect");

  /**
   * Stores the providers of the {@link #MANIFEST}, and assigns contracts to them. Must follow a
   * statement of {@link PreambleSql}, which locks the epoch.
   */
  static final Statement DECLARE =
      Statement.ofRows(select(NOT_IN_EFFECT).where(StoreSql.isUsable()));

  private static final ArrayColumn<ProviderResponse, String> KIND =
      ArrayColumn.of("response", "kind", SQLDataType.CLOB, r -> Enums.text(r.kind()));
  private static final ArrayColumn<ProviderResponse, Long> RETRY_AFTER =
      ArrayColumn.of(
          "response", "retry_after", SQLDataType.BIGINT, r -> ArrayColumn.micros(r.retryAfter()));

  private static final LeaseBatchSql<ProviderResponse> BATCH =
      new LeaseBatchSql<>("response", ProviderResponse::claim, List.of(KIND, RETRY_AFTER));

  static final ArrayTable<ProviderResponse> RESPONSES = BATCH.rows;

  /**
   * Updates holds and circuit breakers from the {@link #RESPONSES}. Must follow a statement of
   * {@link PreambleSql}, which also makes the jobs' scopes visible.
   */
  static final Script RECORD_RESPONSES =
      Script.of(
          Statement.of(
              select(
                      new FunctionCall(new RecordResponses())
                          .set(RecordResponses.SCOPES, BATCH.scopeKey.parameter())
                          .set(RecordResponses.IDS, BATCH.workId.parameter())
                          .set(RecordResponses.GENERATIONS, BATCH.generation.parameter())
                          .set(RecordResponses.KINDS, KIND.parameter())
                          .set(RecordResponses.RETRY_AFTER_MICROS, RETRY_AFTER.parameter())
                          .build())
                  .where(StoreSql.isUsable())));

  private ProviderSql() {}
}
