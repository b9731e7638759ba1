package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.WorkRows;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the cost of the documented join to {@code work_status} does not grow with the store.
 */
@Tag("slow")
class StatusJoinPlansTest {

  private static final int ORDERS = 20;
  private static final int MAX_BUFFERS_PER_ORDER = 20;
  private static final Pattern BUFFERS = Pattern.compile("Shared (?:Hit|Read) Blocks: (\\d+)");

  @AutoClose private final DurableDatabase database = DurableDatabase.fresh();
  private final String query =
      Page.of(Page.REPOSITORY.resolve("docs/guides/jooq.md")).blocks("sql").stream()
          .filter(block -> block.file().equals("order-states.sql"))
          .findFirst()
          .orElseThrow()
          .text();

  @Test
  void join_readsFewBuffersWithAndWithoutStatistics() {
    var contract =
        WorkContract.of("charge-card", String.class, String.class, ProviderSafety.IDEMPOTENT);
    WorkRows jobs = WorkRows.of(database, contract).in("default");
    jobs.write(5_000);
    jobs.writeSucceeded(5_000);
    database.executeWithoutTriggers(
        """
        CREATE TABLE orders AS SELECT work_id AS id FROM durable.work ORDER BY md5(work_id::text) LIMIT %d;
        UPDATE durable.work SET idempotency_key = 'order-' || id FROM orders WHERE work_id = id;
        INSERT INTO orders VALUES (gen_random_uuid());
        GRANT SELECT ON orders TO PUBLIC;
        ANALYZE orders
        """
            .formatted(ORDERS - 1));

    checkEachRole();
    database.execute("ANALYZE");
    checkEachRole();
    DSL.using(database.owner(), SQLDialect.POSTGRES).transaction(tx -> checkPlainJoin(tx.dsl()));
  }

  /** A volatile function in the view would keep the planner from merging it into this query. */
  private void checkPlainJoin(DSLContext tx) {
    tx.execute("SELECT durable.set_scope('default')");
    assertFewBuffers(
        tx,
        "SELECT w.effect FROM orders o JOIN durable.work_status w"
            + " ON w.scope = 'default' AND w.contract = 'charge-card' AND w.key = 'order-' || o.id",
        2 * MAX_BUFFERS_PER_ORDER);
  }

  private void checkEachRole() {
    for (DataSource role : List.of(database.owner(), database.runtime())) {
      DSL.using(role, SQLDialect.POSTGRES).transaction(tx -> check(tx.dsl()));
    }
  }

  private void check(DSLContext tx) {
    tx.execute("SELECT durable.set_scope('default')");
    assertThat(tx.fetch(query))
        .hasSize(ORDERS)
        .filteredOn(row -> row.get("state") == null)
        .hasSize(1);
    assertFewBuffers(tx, query, MAX_BUFFERS_PER_ORDER);
  }

  private static void assertFewBuffers(DSLContext tx, String query, int maxPerOrder) {
    tx.fetch(query); // the first call of a function reads the catalog
    String plan =
        tx.fetchSingle("EXPLAIN (ANALYZE, BUFFERS, FORMAT YAML) " + query).get(0, String.class);
    List<MatchResult> totals = BUFFERS.matcher(plan).results().limit(2).toList();
    assertThat(totals.stream().mapToInt(total -> Integer.parseInt(total.group(1))).sum())
        .as(plan)
        .isBetween(ORDERS, ORDERS * maxPerOrder);
  }
}
