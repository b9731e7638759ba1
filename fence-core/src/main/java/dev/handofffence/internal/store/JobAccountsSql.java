package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Reads the accounts that the permits of a job name. */
public final class JobAccountsSql {

  private static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  private static final Param<String> CONTRACT_NAME = param("contract", SQLDataType.CLOB);
  private static final Param<UUID> PROVIDER_KEY = param("provider_key", SQLDataType.UUID);

  /** Separated by commas. Each is a name, followed by a slash and the account if there is one. */
  private static final Field<String> DESTINATIONS =
      field(
              select(
                      field(
                          "coalesce(pg_catalog.string_agg({0}, ','), '')",
                          SQLDataType.CLOB, PERMIT.DESTINATION))
                  .from(PERMIT)
                  .where(PERMIT.SCOPE_KEY.eq(WORK.SCOPE_KEY))
                  .and(PERMIT.WORK_ID.eq(WORK.WORK_ID)))
          .as("destinations");

  /** IS TRUE keeps the planner from scanning the whole scope. */
  private static final Statement FIND =
      Statement.ofRows(
          select(DESTINATIONS)
              .from(WORK)
              .where(WORK.PROVIDER_KEY.eq(PROVIDER_KEY))
              .and(isTrue(WORK.SCOPE_KEY.eq(SCOPE_KEY).and(WORK.CONTRACT_NAME.eq(CONTRACT_NAME)))));

  private static final Script IN_SCOPE =
      Script.of(
          Statement.of(
              select(StoreSql.SAVE_SCOPES, StoreSql.setScope(SCOPE_KEY))
                  .select(PlannerSql.DISABLE_SEQSCAN)),
          FIND,
          Statement.of(select(StoreSql.RESTORE_SCOPES, PlannerSql.RESTORE_SEQSCAN)));

  private JobAccountsSql() {}

  /** Returns empty without such a job. The settings of the transaction are the same afterward. */
  public static Optional<Set<String>> find(
      Connection connection, String scope, String contract, UUID providerKey) throws SQLException {
    Binds binds =
        new Binds()
            .set(SCOPE_KEY, ScopeKey.of(scope))
            .set(CONTRACT_NAME, contract)
            .set(PROVIDER_KEY, providerKey);
    return RoundTrip.execute(connection, IN_SCOPE, binds)
        .of(FIND)
        .optional()
        .map(row -> accountsIn(row.get(DESTINATIONS)));
  }

  private static Set<String> accountsIn(String destinations) {
    return Stream.of(destinations.split(",", -1))
        .filter(destination -> destination.contains("/"))
        .map(destination -> destination.substring(destination.indexOf('/') + 1))
        .collect(Collectors.toUnmodifiableSet());
  }
}
