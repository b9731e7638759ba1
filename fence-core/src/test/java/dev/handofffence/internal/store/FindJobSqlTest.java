package dev.handofffence.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.PageReads;
import dev.handofffence.fixture.WorkRows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the cost and the side effects of the query that finds a job by its key. */
class FindJobSqlTest {

  private static final String TENANT = "tenant-a";
  private static final WorkContract<String, String> SEND =
      WorkContract.of("send", String.class, String.class, ProviderSafety.IDEMPOTENT);

  @AutoClose private final DurableDatabase database = DurableDatabase.fresh();
  private final PageReads pageReads = new PageReads(database);

  /** Lookups must stay efficient with stale planner statistics. */
  @Test
  @Tag("slow")
  void lookup_doesNotScanScopeThatHasGrown() throws SQLException {
    WorkRows rows = WorkRows.of(database, SEND).in(TENANT);
    UUID firstJob = rows.write();
    database.execute("VACUUM ANALYZE");
    try (Connection before = database.runtime().getConnection()) {
      // Repeat the lookup so that the server caches its plan.
      for (int i = 0; i < 12; i++) {
        find(before, firstJob);
      }
      long baselinePages = find(before, firstJob);
      long baselineWithPlanning = findWithANewPlan(firstJob);

      rows.write(20_000);
      UUID middleJob = rows.write();
      rows.write(20_000);

      assertThat(find(before, middleJob)).as("with its old plan").isLessThan(baselinePages + 50);
      assertThat(findWithANewPlan(middleJob))
          .as("with a new plan")
          .isLessThan(baselineWithPlanning + 20);
    }
  }

  /** Planning reads the metapage of each empty index, whatever the size of the scope. */
  private long findWithANewPlan(UUID work) throws SQLException {
    try (Connection session = database.runtime().getConnection()) {
      find(session, work); // a session reads the metapage of every other index once
      return find(session, work);
    }
  }

  @Test
  void lookup_restoresCallersSettings() throws SQLException {
    UUID work = WorkRows.of(database, SEND).in(TENANT).write();
    try (Connection connection = database.runtime().getConnection();
        var statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      statement.execute("SET LOCAL durable.scopes = '{7}'");
      find(connection, work);
      try (var row =
          statement.executeQuery(
              "SELECT current_setting('durable.scopes') || current_setting('enable_seqscan')")) {
        row.next();
        assertThat(row.getString(1)).isEqualTo("{7}on");
      }
      connection.rollback();
    }
  }

  /** Looks up the job and returns the number of table and index pages that were read. */
  private long find(Connection connection, UUID work) throws SQLException {
    long before = pageReads.total(connection);
    assertThat(FindJobSql.find(connection, TENANT, work.toString(), SEND.name())).isPresent();
    return pageReads.total(connection) - before;
  }
}
