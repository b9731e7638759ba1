package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.tools.AuditEntry;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the jobs outside a period, without a code or in another state add little to the cost
 * of a list, a command or an export.
 */
@Tag("slow")
class PeriodCostTest {

  private static final int OLD_JOBS = 10_000;

  /** Looking up one job reads more than ten buffers. */
  private static final int MAX_BUFFERS = OLD_JOBS / 2;

  @AutoClose private final Store store = Store.fresh();

  private final WorkContract<String, String> charge = Store.testContract(ProviderSafety.IDEMPOTENT);

  @Test
  void shortPeriodOrCode_doesNotLookUpTheOtherJobs() throws SQLException {
    WorkRows.of(store.database, charge).in("default").writeSucceeded(OLD_JOBS);
    // The fixture's IDs are random within a millisecond, whereas real jobs are stored in ID order.
    store.database.execute("CLUSTER durable.work USING work_pk");
    store.database.execute("CLUSTER durable.permit USING permit_pk");
    store.database.execute("VACUUM ANALYZE");
    store.queue().enqueueAndCommit(charge.request("new", ""));
    try (HikariDataSource session = session()) {
      assertCheap(session);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void state_doesNotLookUpTheJobsInOtherStates(int scopes) throws SQLException {
    WorkContract<String, String> rare = Store.testContract(ProviderSafety.IDEMPOTENT);
    store.queue().enqueueAndCommit(charge.request("queued", ""));
    store.queue().enqueueAndCommit(charge.request("canceled", ""));
    store.queue().cancel(charge, "canceled");
    store.queue().enqueueAndCommit(rare.request("rare", "").delay(Duration.ofDays(9)));
    WorkRows.of(store.database, charge)
        .inScopes(
            "CASE n %% %d WHEN 0 THEN 'default' ELSE 'tenant-' || n %% %<d END".formatted(scopes))
        .due("now() + interval '9 days'")
        .write(2 * OLD_JOBS);
    store.database.executeWithoutTriggers(
        """
        WITH failed AS (
            DELETE FROM durable.dispatch WHERE work_id IN (
                SELECT work_id FROM durable.dispatch ORDER BY work_id DESC LIMIT %d)
            RETURNING *)
        UPDATE durable.work w
        SET final_state = 'failed', finished_at = now(), revision = 2, effect = 'no', failover_no = f.failover_no
        FROM failed f WHERE (w.scope_key, w.work_id) = (f.scope_key, f.work_id);
        UPDATE durable.dispatch SET not_before = due_at WHERE due_at > now()
        """
            .formatted(OLD_JOBS));
    store.database.execute("CLUSTER durable.work USING work_pk");
    store.database.execute("CLUSTER durable.dispatch USING dispatch_pk");
    store.database.execute("VACUUM ANALYZE");
    WorkFilter queued = WorkFilter.all().status(DisplayStatus.QUEUED);

    try (HikariDataSource session = session()) {
      assertCheap(session, queued, "queued");
      assertCheap(session, queued.scope("default"), "queued");
      assertCheap(session, WorkFilter.byState(WorkState.CANCELED), "canceled");
      assertCheap(session, WorkFilter.byState(WorkState.READY).contract(rare.name()), "rare");
      assertCheap(session, WorkFilter.all().needingAttention());
      assertCheap(session, WorkFilter.byState(WorkState.SUCCEEDED).effect(Effect.NO));

      long before = buffers(session);
      assertThat(WorkOperator.of(session).cancel(queued, AuditInfo.reason("test")).changed())
          .isEqualTo(1);
      assertThat(buffers(session) - before).isBetween(1L, (long) MAX_BUFFERS);
    }
  }

  @Test
  void commonKeyPrefix_doesNotLookUpTheNewerJobs() throws SQLException {
    WorkRows.of(store.database, charge).in("default").writeSucceeded(OLD_JOBS);
    // These are too many to be found by the index of keys.
    store.database.executeWithoutTriggers(
        """
        UPDATE durable.work SET idempotency_key = 'first-' || work_id
        WHERE work_id IN (SELECT work_id FROM durable.work ORDER BY work_id LIMIT 501)
        """);
    store.database.execute("CLUSTER durable.work USING work_pk");
    store.database.execute("VACUUM ANALYZE");

    try (HikariDataSource session = session()) {
      long before = buffers(session);
      assertThat(WorkOperator.of(session).list(WorkFilter.all().keyPrefix("first-"), 50))
          .hasSize(50);
      // The page that reaches the matches looks up all of them.
      assertThat(buffers(session) - before).isBetween(1L, MAX_BUFFERS + 501L * 20);
    }
  }

  private HikariDataSource session() {
    HikariDataSource session = new HikariDataSource();
    session.setDataSource(
        PostgresServer.actingAs(DurableDatabase.OPERATOR, store.database.superuser()));
    session.setMaximumPoolSize(1);
    return session;
  }

  private static void assertCheap(DataSource session, WorkFilter filter, String... keys)
      throws SQLException {
    long before = buffers(session);
    assertThat(WorkOperator.of(session).list(filter, 50))
        .extracting(WorkView::key)
        .containsExactly(keys);
    assertThat(buffers(session) - before).as("%s", filter).isBetween(1L, (long) MAX_BUFFERS);
  }

  private void assertCheap(DataSource session) throws SQLException {
    WorkOperator operator = WorkOperator.of(session);
    Instant since = operator.list(WorkFilter.byKey("new"), 1).get(0).enqueuedAt();
    WorkFilter recent = WorkFilter.all().changedSince(since);

    assertCheap(session, recent, "new");
    assertCheap(session, recent.scope("default"), "new");
    assertCheap(session, recent.contract(charge.name()), "new");
    assertCheap(session, WorkFilter.all().code("declined"));

    long before = buffers(session);
    List<AuditEntry> entries = new ArrayList<>();
    operator.tools().exportHistory(since, since.plus(Duration.ofDays(1)), entries::add);
    assertThat(entries).extracting(AuditEntry::event).containsExactly("enqueued");
    assertThat(buffers(session) - before).isBetween(1L, (long) MAX_BUFFERS);
  }

  private static long buffers(DataSource session) throws SQLException {
    try (Connection connection = session.getConnection();
        var statement = connection.createStatement()) {
      statement.execute("SELECT pg_stat_force_next_flush()");
      try (var sum =
          statement.executeQuery(
              """
              SELECT sum(heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read)
              FROM pg_statio_user_tables WHERE schemaname = 'durable'
              """)) {
        sum.next();
        return sum.getLong(1);
      }
    }
  }
}
