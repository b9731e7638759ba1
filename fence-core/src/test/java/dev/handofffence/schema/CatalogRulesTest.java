package dev.handofffence.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import java.util.ArrayList;
import java.util.List;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Checks the rules for the schema in the system catalog. Most of them keep the tables distributable
 * by scope (decision record 19, rule 1).
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CatalogRulesTest {

  private static final String SCOPED_TABLES =
      """
      WITH scoped AS (
        SELECT c.oid, c.relname, a.attnum FROM pg_class c
          JOIN pg_attribute a ON a.attrelid = c.oid AND a.attname = 'scope_key'
        WHERE c.relnamespace = 'durable'::regnamespace AND c.relkind IN ('r', 'p'))
      """;

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  @Test
  void scopedTables_haveAPrimaryKey() {
    assertThat(names(SCOPED_TABLES + "SELECT relname FROM scoped")).contains("scope", "work");
    assertThat(
            names(
                SCOPED_TABLES
                    + "SELECT relname FROM scoped s"
                    + " WHERE NOT EXISTS (SELECT FROM pg_index WHERE indrelid = s.oid AND indisprimary)"))
        .isEmpty();
  }

  /** Retention, erasure and the check of row-level security skip a table that is not listed. */
  @Test
  void everyTableOfAScopeOrJob_isListed() {
    assertThat(names("SELECT unnest(durable.tables_with('scope_key'))"))
        .as("the tables that have a scope_key and are in the enum durable.scoped_table")
        .containsExactlyInAnyOrderElementsOf(
            names(
                """
                SELECT DISTINCT c.relname FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
                WHERE c.relnamespace = 'durable'::regnamespace AND c.relkind IN ('r', 'p')
                  AND a.attname IN ('scope_key', 'work_id')
                """));
  }

  /** If xmax is set, each enqueue above READ COMMITTED locks the row, which creates MultiXacts. */
  @Test
  void updateOfTheStore_leavesNoLockInItsRow() {
    database.execute("UPDATE durable.store SET schema_version = schema_version");

    assertThat(database.queryValue("SELECT xmax FROM durable.store")).isEqualTo("0");
  }

  /** The one exemption is the index on job keys, which has the scope key second. */
  @Test
  void scopeKey_isTheFirstColumnOfEveryKey() {
    assertThat(
            names(
                SCOPED_TABLES
                    + """
                    SELECT i.indexrelid::regclass::text FROM scoped s JOIN pg_index i ON i.indrelid = s.oid
                    WHERE (i.indisunique OR i.indisexclusion)
                      AND i.indkey[(i.indexrelid = 'durable.work_idempotency_key_key'::regclass)::int] <> s.attnum
                    UNION ALL
                    SELECT k.conname FROM scoped s JOIN pg_constraint k ON k.conrelid = s.oid
                    WHERE k.contype = 'f' AND k.conkey[1] <> s.attnum
                    """))
        .isEmpty();
  }

  /**
   * The one exemption is {@code work_event.entry}. It only orders the events of one job, so its
   * values need not be unique across scopes. Without the sequence, every writer of an event would
   * have to lock the job and read its last event.
   */
  @Test
  void noId_needsASequence() {
    assertThat(
            names(
                "SELECT relname FROM pg_class WHERE relnamespace = 'durable'::regnamespace AND relkind = 'S'"))
        .containsExactly("work_event_entry_seq");
  }

  /**
   * The doctor recommends Citus's {@code undistribute_table}, which replaces a table and drops the
   * functions that depend on it. A function with a quoted body has no such dependency.
   */
  @Test
  void noFunction_dependsOnATable() {
    assertThat(
            names(
                """
                SELECT DISTINCT p.proname FROM pg_proc p
                  JOIN pg_depend d ON d.classid = 'pg_proc'::regclass AND d.objid = p.oid
                  LEFT JOIN pg_type t ON d.refclassid = 'pg_type'::regclass AND d.refobjid IN (t.oid, t.typarray)
                  JOIN pg_class c ON c.oid = CASE d.refclassid WHEN 'pg_class'::regclass THEN d.refobjid ELSE t.typrelid END
                WHERE p.pronamespace = 'durable'::regnamespace AND c.relnamespace = p.pronamespace AND c.relkind <> 'c'
                """))
        .isEmpty();
  }

  /**
   * A predicate keeps other queries off its index only if the planner cannot prove it. PostgreSQL
   * 19 tries that for every index. Older versions make most of those proofs when they look for a
   * contradiction in a query.
   */
  @Test
  void noPartOfAnIndexPredicate_followsFromAConstraint() {
    List<String> proven = new ArrayList<>();
    DSL.using(database.owner(), SQLDialect.POSTGRES)
        .transaction(tx -> {
          tx.dsl().execute("SET LOCAL constraint_exclusion = on");
          var indexes =
              tx.dsl()
                  .fetch(
                      """
                      SELECT indexrelid::regclass::text, indrelid::regclass::text, pg_get_expr(indpred, indrelid, true)
                      FROM pg_index JOIN pg_class c ON c.oid = indrelid
                      WHERE c.relnamespace = 'durable'::regnamespace AND indpred IS NOT NULL
                      """);
          assertThat(indexes).hasSizeGreaterThan(30);
          for (var index : indexes) {
            for (String part : conjuncts(index.get(2, String.class))) {
              String query = "EXPLAIN SELECT FROM %s WHERE NOT (%s)".formatted(index.get(1), part);
              if (tx.dsl().fetch(query).getValues(0).toString().contains("Filter: false")) {
                proven.add(index.get(0) + ": " + part);
              }
            }
          }
        });

    assertThat(proven).isEmpty();
  }

  /** Splits a condition at each AND that is outside all parentheses. */
  private static List<String> conjuncts(String condition) {
    List<String> parts = new ArrayList<>();
    int depth = 0;
    for (String piece : condition.split(" AND ", -1)) {
      parts.add(depth == 0 ? piece : parts.removeLast() + " AND " + piece);
      depth += piece.chars().map(c -> c == '(' ? 1 : c == ')' ? -1 : 0).sum();
    }
    return parts;
  }

  private List<String> names(String query) {
    return DSL.using(database.owner(), SQLDialect.POSTGRES).fetch(query).getValues(0, String.class);
  }
}
