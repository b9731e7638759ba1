package dev.handofffence.internal.completion;

import static dev.handofffence.internal.Internals.identityOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.claim.ScanBudget;
import dev.handofffence.internal.completion.CompletionEvent.Quota;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a completion callback never receives a result that was lost when a backup was
 * restored. A worker reads a job's result while claiming the job's completion event. After a
 * restore, the job may succeed again while that worker still has the old result in memory.
 */
@Tag("slow")
class CompletionRestoreTest {

  @AutoClose private final PostgresServer server = PostgresServer.startDurable();
  private final DurableDatabase database = DurableDatabase.fresh(server);
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.IDEMPOTENT);

  @Test
  void eventClaimedBeforeRestore_isNotDelivered() throws SQLException {
    WorkQueue.of(DSL.using(database.runtime(), SQLDialect.POSTGRES))
        .enqueueAndCommit(Store.request(contract));
    server.backUp();
    CompletionEvent stale = finishJobAndClaimEvent();
    server.restore();
    CompletionEvent current = finishJobAndClaimEvent();

    try (Connection runtime = database.runtime().getConnection()) {
      assertThat(CompletionSql.delete(runtime, identityOf(database), List.of(stale))).isEmpty();
      assertThat(CompletionSql.delete(runtime, identityOf(database), List.of(current))).hasSize(1);
    }
  }

  private CompletionEvent finishJobAndClaimEvent() throws SQLException {
    try (Connection connection = database.superuser().getConnection();
        var statement = connection.createStatement()) {
      statement.execute(
          """
          WITH finished AS (DELETE FROM durable.dispatch RETURNING scope_key, work_id, contract_key, revision),
               event AS (INSERT INTO durable.completion_event (scope_key, work_id, contract_key, revision) SELECT * FROM finished)
          INSERT INTO durable.permit (scope_key, work_id, lease_generation, attempt, epoch_no, granted_at, ended_at, state)
          SELECT scope_key, work_id, 1, 1, 1, now(), now(), 'applied' FROM finished
          """);
      var backlog =
          CompletionSql.find(
                  connection,
                  List.of(contract.name() + "/1"),
                  ScanBudget.forRecovery(System::nanoTime))
              .get(0);
      return CompletionSql.claim(
              connection, identityOf(database), List.of(new Quota(backlog, 1, true)))
          .get(0);
    }
  }
}
