package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.SCOPE;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Statement;
import org.jooq.Condition;
import org.jooq.impl.SQLDataType;

/** Refuses operations on a scope that another copy of the store owns (protocol section 4). */
public final class MovedScopeSql {

  /** Whether jobs can be enqueued and run in the scope. */
  public static final Condition IS_ACTIVE = SCOPE.DISABLED_AT.isNull().and(SCOPE.MOVED_AT.isNull());

  /** Reads the mark of the scope that is bound to {@code scope_key}, which must be visible. */
  public static final Statement READ =
      Statement.ofRows(
          select(SCOPE.MOVED_AT)
              .from(SCOPE)
              .where(SCOPE.SCOPE_KEY.eq(param("scope_key", SQLDataType.BIGINT))));

  private MovedScopeSql() {}

  /** Throws DUR428 if {@link #READ} found a mark. */
  public static void requireNotMoved(Results results) {
    if (results.of(READ).stream().anyMatch(row -> row.get(SCOPE.MOVED_AT) != null)) {
      throw new FenceException(Problem.SCOPE_MOVED);
    }
  }
}
