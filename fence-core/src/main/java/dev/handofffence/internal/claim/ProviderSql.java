package dev.handofffence.internal.claim;

import static dev.handofffence.generated.Tables.PROVIDER;
import static dev.handofffence.generated.Tables.PROVIDER_CONTRACT;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;

import dev.handofffence.Provider;
import dev.handofffence.generated.routines.RecordResponses;
import dev.handofffence.internal.flow.LimitSql;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.InsertSelect;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jooq.Condition;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The statements with which a worker updates the flow control data of a provider. */
final class ProviderSql {

  private static final Param<String> NAME = param("provider", SQLDataType.CLOB);
  private static final Param<String> CONTRACT_NAME = param("contract", SQLDataType.CLOB);
  private static final LimitSql LIMIT = LimitSql.named("limit");
  private static final LimitSql SCOPE_LIMIT = LimitSql.named("scope_limit");
  private static final Param<Integer> THRESHOLD = param("threshold", SQLDataType.INTEGER);
  private static final Param<Long> COOLDOWN = param("cooldown", SQLDataType.BIGINT);
  private static final Param<Boolean> PER_SCOPE = param("per_scope", SQLDataType.BOOLEAN);

  /** True if the store ID, epoch and schema version are those that the worker expects. */
  private static final Condition IS_USABLE = StoreSql.epochNo().isNotNull();

  /**
   * Stores a provider's limits and circuit breaker settings, and assigns a contract to the
   * provider.
   */
  static final Script DECLARE =
      Script.of(
          PreambleSql.ENTER,
          StoreSql.READ,
          Statement.of(
              insertInto(PROVIDER, PROVIDER.PROVIDER_)
                  .select(select(NAME).where(IS_USABLE))
                  .onConflictDoNothing()),
          Statement.of(
              update(PROVIDER)
                  .set(PROVIDER.CONCURRENCY, LIMIT.concurrency())
                  .set(PROVIDER.RATE, LIMIT.rate())
                  .set(PROVIDER.PERIOD, LIMIT.period())
                  .set(PROVIDER.SCOPE_CONCURRENCY, SCOPE_LIMIT.concurrency())
                  .set(PROVIDER.SCOPE_RATE, SCOPE_LIMIT.rate())
                  .set(PROVIDER.SCOPE_PERIOD, SCOPE_LIMIT.period())
                  .set(PROVIDER.FAILURE_THRESHOLD, THRESHOLD)
                  .set(PROVIDER.COOLDOWN, Times.ofMicros(COOLDOWN))
                  .set(PROVIDER.ACCOUNT_PER_SCOPE, PER_SCOPE)
                  .where(PROVIDER.PROVIDER_.eq(NAME))
                  .and(IS_USABLE)),
          Statement.of(
              new InsertSelect()
                  .set(PROVIDER_CONTRACT.CONTRACT_NAME, CONTRACT_NAME)
                  .set(PROVIDER_CONTRACT.PROVIDER, NAME)
                  .build(insertInto(PROVIDER_CONTRACT), select -> select.where(IS_USABLE))
                  .onConflict(PROVIDER_CONTRACT.CONTRACT_NAME)
                  .doUpdate()
                  .set(PROVIDER_CONTRACT.PROVIDER, NAME)));

  private static final ArrayColumn<ProviderResponse, Boolean> FAILED =
      ArrayColumn.of("response", "failed", SQLDataType.BOOLEAN, ProviderResponse::failed);
  private static final ArrayColumn<ProviderResponse, Long> RETRY_AFTER =
      ArrayColumn.of(
          "response", "retry_after", SQLDataType.BIGINT, r -> ArrayColumn.micros(r.retryAfter()));

  private static final LeaseBatchSql<ProviderResponse> BATCH =
      new LeaseBatchSql<>("response", ProviderResponse::claim, List.of(FAILED, RETRY_AFTER));

  static final ArrayTable<ProviderResponse> RESPONSES = BATCH.rows;

  /** Updates holds and circuit breakers from the {@link #RESPONSES}. Must follow the preamble. */
  static final Script RECORD_RESPONSES =
      Script.of(
          Statement.of(
              select(
                      new FunctionCall(new RecordResponses())
                          .set(RecordResponses.SCOPES, BATCH.scopeKey.parameter())
                          .set(RecordResponses.IDS, BATCH.workId.parameter())
                          .set(RecordResponses.GENERATIONS, BATCH.generation.parameter())
                          .set(RecordResponses.FAILED, FAILED.parameter())
                          .set(RecordResponses.RETRY_AFTER_MICROS, RETRY_AFTER.parameter())
                          .build())
                  .where(IS_USABLE)));

  private ProviderSql() {}

  static Binds bind(Binds binds, String contract, Provider provider) {
    LIMIT.bind(binds, provider.limit());
    SCOPE_LIMIT.bind(binds, provider.limitPerScope());
    return binds
        .set(NAME, provider.name())
        .set(CONTRACT_NAME, contract)
        .set(THRESHOLD, provider.failureThreshold())
        .set(COOLDOWN, TimeUnit.MICROSECONDS.convert(provider.cooldown()))
        .set(PER_SCOPE, provider.hasAccountPerScope());
  }
}
