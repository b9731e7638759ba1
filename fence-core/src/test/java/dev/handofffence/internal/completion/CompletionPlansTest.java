package dev.handofffence.internal.completion;

import static dev.handofffence.internal.Internals.identityOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.claim.ScanBudget;
import dev.handofffence.internal.completion.CompletionEvent.Quota;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that processing a completion event reads only a few database pages, even with a large
 * backlog of events and with missing or stale planner statistics.
 */
@Tag("slow")
class CompletionPlansTest {

  private static final int BATCH = 10;

  @AutoClose private final Store store = Store.fresh();
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.IDEMPOTENT);

  @ParameterizedTest
  @ValueSource(strings = {"missing", "stale", "fresh"})
  void largeScope_costsAFewPagesPerCallback(String statistics) throws SQLException {
    try (Connection runtime = store.database.runtime().getConnection();
        Connection dispatcher = store.database.dispatcher().getConnection()) {
      finish(runtime, 1);
      if (statistics.equals("stale")) {
        store.database.execute(
            "ANALYZE durable.work, durable.completion_event, durable.dispatch, durable.permit");
      }
      deliver(runtime, dispatcher); // caches the plans
      for (int i = 0; i < 4; i++) {
        finish(runtime, 1_000);
      }
      if (statistics.equals("fresh")) {
        store.database.execute(
            "ANALYZE durable.work, durable.completion_event, durable.dispatch, durable.permit");
      }

      runtime.setAutoCommit(false);
      dispatcher.setAutoCommit(false);
      long before = pages(runtime) + pages(dispatcher);
      assertThat(deliver(runtime, dispatcher)).isEqualTo(BATCH);

      assertThat((pages(runtime) + pages(dispatcher) - before) / BATCH).isBetween(1L, 60L);
    }
  }

  /** Enqueues jobs and marks them as succeeded, each with a completion event. */
  private void finish(Connection runtime, int jobs) throws SQLException {
    runtime.setAutoCommit(false);
    store
        .queue()
        .in(runtime)
        .enqueueAll(Stream.generate(() -> Store.request(contract)).limit(jobs).toList());
    runtime.setAutoCommit(true);
    store.database.execute(
        """
        WITH finished AS (DELETE FROM durable.dispatch RETURNING scope_key, work_id, contract_key),
            events AS (INSERT INTO durable.completion_event (scope_key, work_id, contract_key, revision, due_at)
                SELECT scope_key, work_id, contract_key, 3, now() FROM finished)
        INSERT INTO durable.permit (scope_key, work_id, lease_generation, attempt, epoch_no, granted_at, ended_at, state)
        SELECT scope_key, work_id, 1, 1, 1, now(), now(), 'applied' FROM finished
        """);
  }

  /**
   * Claims and deletes one batch of completion events, as a worker would. Returns the number of
   * events.
   */
  private int deliver(Connection runtime, Connection dispatcher) throws SQLException {
    Quota quota =
        new Quota(
            CompletionSql.find(
                    dispatcher,
                    List.of(contract.name() + "/1"),
                    ScanBudget.forRecovery(System::nanoTime))
                .get(0),
            BATCH,
            true);
    List<CompletionEvent> events = CompletionSql.claim(runtime, identityOf(store), List.of(quota));
    boolean autoCommit = runtime.getAutoCommit();
    runtime.setAutoCommit(false);
    assertThat(CompletionSql.delete(runtime, identityOf(store), events)).hasSameSizeAs(events);
    if (events.size() > 1) {
      CompletionSql.endBatch(runtime);
    }
    runtime.setAutoCommit(autoCommit);
    return events.size();
  }

  /** Returns the session's counter of accessed table and index pages. */
  private static long pages(Connection session) {
    return DSL.using(session)
        .fetchSingle(
            "SELECT sum(pg_stat_get_xact_blocks_fetched(oid)) FROM pg_class WHERE relnamespace = 'durable'::regnamespace")
        .get(0, long.class);
  }
}
