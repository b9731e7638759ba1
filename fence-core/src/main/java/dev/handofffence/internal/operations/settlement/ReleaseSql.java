package dev.handofffence.internal.operations.settlement;

import static dev.handofffence.generated.Tables.ALL_REFERENCES;
import static dev.handofffence.generated.Tables.UNMATCHED_OUTCOME;
import static dev.handofffence.internal.jobs.MatchSql.ALL_SCOPES;
import static dev.handofffence.internal.operations.settlement.SettlementSql.CONTRACTS;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopedSql;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Field;

/** The queries with which {@link ReportRelease} looks for signs of an incomplete report. */
final class ReleaseSql {

  static final Field<Instant> CLOCK = ScopedSql.NOW.as("now");
  static final Statement READ_CLOCK = Statement.ofRows(select(CLOCK));

  /** A job of the bound scope and contracts that has the operation's reference by now, or null. */
  static final Field<UUID> JOB =
      field(
              select(ALL_REFERENCES.WORK_ID)
                  .from(ALL_REFERENCES)
                  .where(ALL_REFERENCES.REFERENCE.eq(UNMATCHED_OUTCOME.REFERENCE))
                  .and(
                      isTrue(
                          SCOPE_KEY
                              .in(inline(ALL_SCOPES), ALL_REFERENCES.SCOPE_KEY)
                              .and(ALL_REFERENCES.CONTRACT_NAME.eq(any(CONTRACTS)))))
                  .limit(inline(1)))
          .as("job");

  /**
   * Returns the unacknowledged operations of the contracts that were stored without a job. The view
   * of foreign operations omits a webhook without a provider key for its first minute, and a line
   * with the same outcome adds no second row, so this query reads the table itself.
   */
  static final Statement OPEN_OPERATIONS =
      Statement.ofRows(
          select(UNMATCHED_OUTCOME.REFERENCE, UNMATCHED_OUTCOME.PROVIDER_KEY, JOB)
              .from(UNMATCHED_OUTCOME)
              .where(UNMATCHED_OUTCOME.SCOPE_KEY.eq(SCOPE_KEY))
              .and(
                  "pg_catalog.string_to_array({0}, ',') && {1}",
                  UNMATCHED_OUTCOME.CONTRACTS, CONTRACTS)
              .and(UNMATCHED_OUTCOME.ACKNOWLEDGED_AT.isNull()));

  private ReleaseSql() {}
}
