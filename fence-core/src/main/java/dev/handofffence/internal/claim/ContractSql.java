package dev.handofffence.internal.claim;

import static dev.handofffence.generated.Tables.CONTRACT;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Statement;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Reads contract rows by their primary keys. */
final class ContractSql {

  static final Param<Long[]> KEYS = param("contract_keys", SQLDataType.BIGINT.array());

  static final Statement READ =
      Statement.ofRows(
          select(
                  CONTRACT.CONTRACT_KEY,
                  CONTRACT.NAME,
                  CONTRACT.VERSION,
                  CONTRACT.PAYLOAD_FORMAT,
                  CONTRACT.RESULT_FORMAT,
                  CONTRACT.LEASE_DURATION)
              .from(CONTRACT)
              .where(CONTRACT.CONTRACT_KEY.eq(any(KEYS))));

  private ContractSql() {}

  /**
   * Returns a scalar subquery that evaluates an expression on the contract row with the given key.
   */
  static <T> Field<T> lookup(Field<T> expression, Field<Long> contractKey) {
    return field(select(expression).from(CONTRACT).where(CONTRACT.CONTRACT_KEY.eq(contractKey)));
  }
}
