package dev.handofffence.internal.claim;

import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.LookupDelay;
import dev.handofffence.generated.routines.DeclareReconcilers;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/**
 * Stores which contracts have a reconciler. Processes without that code, such as the console, can
 * then tell whether a suspended job waits for a lookup or for an operator.
 */
final class ReconcilerSql {
  private static final Param<String[]> CONTRACTS = param("registered", SQLDataType.CLOB.array());
  private static final Param<String[]> WITH_RECONCILER =
      param("with_reconciler", SQLDataType.CLOB.array());
  private static final Param<String[]> DELAYS = param("delays", SQLDataType.CLOB.array());

  static final Statement DECLARE =
      Statement.of(
          select(
                  new FunctionCall(new DeclareReconcilers())
                      .set(DeclareReconcilers.CONTRACTS, CONTRACTS)
                      .set(DeclareReconcilers.WITH_RECONCILER, WITH_RECONCILER)
                      .set(DeclareReconcilers.DELAYS, DELAYS)
                      .build())
              .where(StoreSql.IS_USABLE_BY_KEY));

  private ReconcilerSql() {}

  static Binds bind(Binds binds, List<String> contracts, Map<String, LookupDelay> reconcilers) {
    return binds
        .set(CONTRACTS, contracts.toArray(String[]::new))
        .set(WITH_RECONCILER, reconcilers.keySet().toArray(String[]::new))
        .set(
            DELAYS,
            reconcilers.values().stream()
                .map(delay -> delay.bound().map(Duration::toString).orElse("unbounded"))
                .toArray(String[]::new));
  }
}
