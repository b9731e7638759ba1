package dev.handofffence.internal.claim;

import static dev.handofffence.generated.Tables.ROUTE;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.excluded;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.internal.claim.Routes.Route;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.InsertSelect;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.StoreSql;
import java.time.Duration;
import java.util.List;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Stores the {@link Routes} of a worker: what it declares for each contract in each scope. */
final class RouteSql {

  private static final ArrayColumn<Route, Long> SCOPE_KEY =
      ArrayColumn.of("declared", "scope_key", SQLDataType.BIGINT, Route::scopeKey);
  private static final ArrayColumn<Route, String> CONTRACT =
      ArrayColumn.of("declared", "contract", SQLDataType.CLOB, each -> each.contract().name());
  private static final ArrayColumn<Route, String> DESTINATION =
      ArrayColumn.of("declared", "destination", SQLDataType.CLOB, Route::destination);
  private static final ArrayColumn<Route, String> SAFETY =
      ArrayColumn.of(
          "declared",
          "safety",
          SQLDataType.CLOB,
          each -> Enums.text(each.contract().providerSafety()));
  private static final ArrayColumn<Route, Long> WINDOW =
      ArrayColumn.of(
          "declared",
          "window_micros",
          SQLDataType.BIGINT,
          each -> ArrayColumn.micros(each.contract().idempotencyWindow().orElse(null)));

  static final ArrayTable<Route> ROUTES =
      new ArrayTable<>(List.of(SCOPE_KEY, CONTRACT, DESTINATION, SAFETY, WINDOW));

  /**
   * Writes the routes. Most are usually unchanged, and the statement skips those without locking
   * their rows. It writes the others in the order of their keys, so that two workers cannot
   * deadlock. It writes nothing if the store's ID, epoch or schema version is not the expected one.
   */
  static final Statement STORE = store();

  private RouteSql() {}

  private static Statement store() {
    Field<ProviderSafety> safety = SAFETY.field().cast(ROUTE.PROVIDER_SAFETY);
    Field<Duration> window = Times.ofMicros(WINDOW.field());
    Condition isSame =
        ROUTE
            .DESTINATION
            .eq(DESTINATION.field())
            .and(ROUTE.PROVIDER_SAFETY.eq(safety))
            .and(ROUTE.IDEMPOTENCY_WINDOW.isNotDistinctFrom(window));
    Field<Boolean> isStored =
        field(
            select(field(isSame))
                .from(ROUTE)
                .where(ROUTE.SCOPE_KEY.eq(SCOPE_KEY.field()))
                .and(ROUTE.CONTRACT_NAME.eq(CONTRACT.field())));
    // When a failover loses permits, the route stands in for their declarations. But if its
    // destination or safety has changed around that time, nobody knows which values a lost claim
    // had, and an operator must resolve its job. The column changed_at reveals such a change. A
    // change of only the window does not update it.
    Condition hasChanged =
        ROUTE
            .DESTINATION
            .ne(excluded(ROUTE.DESTINATION))
            .or(ROUTE.PROVIDER_SAFETY.ne(excluded(ROUTE.PROVIDER_SAFETY)));
    return Statement.of(
        new InsertSelect()
            .set(ROUTE.SCOPE_KEY, SCOPE_KEY.field())
            .set(ROUTE.CONTRACT_NAME, CONTRACT.field())
            .set(ROUTE.DESTINATION, DESTINATION.field())
            .set(ROUTE.PROVIDER_SAFETY, safety)
            .set(ROUTE.IDEMPOTENCY_WINDOW, window)
            .build(
                insertInto(ROUTE),
                select ->
                    select
                        .from(ROUTES.table())
                        .where(Conditions.isNotTrue(condition(isStored)))
                        .and(StoreSql.epochNo().isNotNull())
                        .orderBy(SCOPE_KEY.field(), CONTRACT.field()))
            .onConflict(ROUTE.SCOPE_KEY, ROUTE.CONTRACT_NAME)
            .doUpdate()
            .set(ROUTE.DESTINATION, excluded(ROUTE.DESTINATION))
            .set(ROUTE.PROVIDER_SAFETY, excluded(ROUTE.PROVIDER_SAFETY))
            .set(ROUTE.IDEMPOTENCY_WINDOW, excluded(ROUTE.IDEMPOTENCY_WINDOW))
            .set(
                ROUTE.CHANGED_AT,
                when(hasChanged, SessionSettings.clock()).otherwise(ROUTE.CHANGED_AT)));
  }
}
