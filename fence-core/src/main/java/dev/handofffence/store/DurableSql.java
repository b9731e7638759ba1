package dev.handofffence.store;

import org.jooq.Configuration;
import org.jooq.Query;
import org.jooq.impl.DSL;

/**
 * The view and the function that applications use to query jobs with jOOQ. They need no code
 * generation, and ignore the application's schema mapping.
 *
 * <pre>{@code
 * WorkState state = dsl.transactionResult(tx -> {
 *   DurableSql.setScope(tx, "default");
 *   return tx.dsl().select(WORK_STATUS.STATE).from(WORK_STATUS)
 *       .where(WORK_STATUS.SCOPE.eq("default"), WORK_STATUS.CONTRACT.eq("charge-card"))
 *       .and(WORK_STATUS.KEY.eq("order-4711"))
 *       .fetchOne(WORK_STATUS.STATE);
 * });
 * }</pre>
 */
public final class DurableSql {

  /** The view {@code durable.work_status}. It is empty until you call {@link #setScope}. */
  public static final WorkStatusView WORK_STATUS =
      new WorkStatusView(DSL.name("work_status"), DSL.table("durable.work_status"));

  private DurableSql() {}

  /**
   * Calls {@code durable.set_scope}, which makes one scope visible until the transaction ends. That
   * applies to {@link #WORK_STATUS}, and to your row-level security policies that call {@code
   * durable.current_scope}. Outside a transaction, it has no lasting effect.
   *
   * @param transaction the configuration of an open transaction
   * @param scope the scope's name, which is {@code "default"} unless you use scopes
   * @throws org.jooq.exception.DataAccessException if the statement fails
   */
  public static void setScope(Configuration transaction, String scope) {
    Query call = DSL.resultQuery("select durable.set_scope(?)", scope);
    call.attach(transaction);
    call.execute();
  }
}
