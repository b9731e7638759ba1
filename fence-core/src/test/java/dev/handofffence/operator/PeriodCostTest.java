package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.testing.PostgresServer;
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

/**
 * Tests that the jobs outside a period, or without a code, add little to the cost of a list or an
 * export.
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
    try (HikariDataSource session = new HikariDataSource()) {
      session.setDataSource(
          PostgresServer.actingAs(DurableDatabase.OPERATOR, store.database.superuser()));
      session.setMaximumPoolSize(1);
      assertCheap(session);
    }
  }

  private void assertCheap(DataSource session) throws SQLException {
    WorkOperator operator = WorkOperator.of(session);
    Instant since = operator.list(WorkFilter.byKey("new"), 1).get(0).enqueuedAt();
    WorkFilter recent = WorkFilter.all().changedSince(since);

    for (WorkFilter filter :
        List.of(recent, recent.scope("default"), recent.contract(charge.name()))) {
      long before = buffers(session);
      assertThat(operator.list(filter, 50)).extracting(WorkView::key).containsExactly("new");
      assertThat(buffers(session) - before).isBetween(1L, (long) MAX_BUFFERS);
    }

    long beforeCode = buffers(session);
    assertThat(operator.list(WorkFilter.all().code("declined"), 50)).isEmpty();
    assertThat(buffers(session) - beforeCode).isBetween(1L, (long) MAX_BUFFERS);

    long before = buffers(session);
    List<AuditEntry> entries = new ArrayList<>();
    operator.exportHistory(since, since.plus(Duration.ofDays(1)), entries::add);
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
