package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The planner's statistics contain sample values, which would outlive their erasure. */
class ColumnStatisticsTest {
  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  /** The list has IDs, the library's own words, and the names that must have no personal data. */
  @Test
  void applicationData_isNotSampled() {
    String sampled =
        database.queryValue(
            """
            SELECT string_agg(DISTINCT a.attname, ' ')
            FROM unnest(durable.tables_with('scope_key')) t
              JOIN pg_attribute a ON a.attrelid = ('durable.' || t)::regclass
            WHERE a.atttypid = ANY ('{text,text[],bytea,uuid,jsonb}'::regtype[])
              AND a.attstattarget IS DISTINCT FROM 0 AND t <> 'scope'
            """);

    assertThat(sampled.split(" ", -1))
        .isSubsetOf(
            """
            id work_id last_work_id lease_owner awaited_worker file_id replaces replaced_by
            kind source event exception_class payload_format result_format
            expression zone catch_up overlap next_label last_label error warning
            idempotency_key command_id code name new_name actor login
            contract_name contract_version contracts provider
            """
                .split("\\s", -1));
  }
}
