package dev.handofffence.internal.jobs;

import static dev.handofffence.generated.Tables.CALLBACK;
import static dev.handofffence.internal.sql.Conditions.isNotTrue;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.routines.DeclareCallbacks;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Stores and reads which contracts have a completion callback. */
public final class CallbackSql {
  private static final Param<String[]> CONTRACTS = param("contracts", SQLDataType.CLOB.array());
  private static final Param<String[]> WITH_CALLBACK =
      param("with_callback", SQLDataType.CLOB.array());

  /** Declares which of a worker's contracts have a callback. */
  public static final Statement DECLARE =
      Statement.of(
          select(
                  new FunctionCall(new DeclareCallbacks())
                      .set(DeclareCallbacks.CONTRACTS, CONTRACTS)
                      .set(DeclareCallbacks.WITH_CALLBACK, WITH_CALLBACK)
                      .build())
              .where(StoreSql.IS_USABLE_BY_KEY));

  private CallbackSql() {}

  /** Binds the parameters of {@link #DECLARE}. */
  public static Binds bind(Binds binds, List<String> contracts, List<String> withCallback) {
    return binds
        .set(CONTRACTS, contracts.toArray(String[]::new))
        .set(WITH_CALLBACK, withCallback.toArray(String[]::new));
  }

  /**
   * Matches if the contract has a completion callback, or if that is not known yet. A contract gets
   * its row in {@code durable.callback} when a worker first runs it, and {@code declared_at} is
   * null there if no worker has a callback. Only such a row rules a callback out. A contract
   * without a row matches.
   */
  public static Condition mayHaveCallback(Field<String> contract) {
    return isNotTrue(
        condition(
            field(
                select(field(CALLBACK.DECLARED_AT.isNull()))
                    .from(CALLBACK)
                    .where(CALLBACK.CONTRACT_NAME.eq(contract)))));
  }
}
