package dev.handofffence.internal.claim;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/**
 * Counts the entries that a transaction reads from the queue's indexes. While an old snapshot keeps
 * vacuum from removing the entries of finished jobs, each poll has to read past them. {@link
 * ScanBudget} uses the count to run such queries less often.
 */
public final class ScanSql {

  /**
   * The number of entries that the session has read since PostgreSQL last flushed its statistics.
   * That never happens within a transaction, so compare only two values of the same one.
   */
  public static final Field<Long> ENTRIES =
      Stream.of(
              "dispatch_ready_idx",
              "dispatch_leased_idx",
              "dispatch_expiring_idx",
              "completion_event_due_idx")
          .map(ScanSql::entriesOf)
          .reduce(Field::plus)
          .orElseThrow()
          .as("entries");

  private static final Statement BEFORE = Statement.ofRows(select(ENTRIES));
  public static final Statement AFTER = Statement.ofRows(select(ENTRIES));

  private ScanSql() {}

  private static Field<Long> entriesOf(String index) {
    return field(
        "coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass({0})), 0)",
        SQLDataType.BIGINT, inline("durable." + index));
  }

  /** Surrounds a script with the statements that {@link #entries} needs. */
  public static Script counting(Script script) {
    return Script.of(BEFORE).then(script).then(Script.of(AFTER));
  }

  public static long entries(Results results) {
    return entriesBetween(results, BEFORE, AFTER);
  }

  /** Returns the entries read between two statements that select {@link #ENTRIES}. */
  public static long entriesBetween(Results results, Statement first, Statement last) {
    return results.of(last).single().get(ENTRIES) - results.of(first).single().get(ENTRIES);
  }
}
