package dev.handofffence.internal.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the plans of the lookups by key that were cached in a small store. For a while, the index
 * of the keys is one level deeper than the primary key, which then looks cheaper. The number of
 * jobs at which that happens depends on the length of the keys.
 */
@Tag("slow")
class KeyLookupPlansTest {

  private static final WorkContract<String, String> PAYOUT =
      WorkContract.of("send-payout", String.class, String.class, ProviderSafety.IDEMPOTENT);

  /** A scan of this many jobs reads several times {@link #MAX_BUFFERS_PER_SCAN}. */
  private static final int IMPORTED_JOBS = 5_000;

  private static final int MAX_BUFFERS_PER_SCAN = 40;

  @AutoClose private final Store store = Store.fresh();
  @AutoClose private final PlanRecorder recorder = new PlanRecorder(SqlSnapshotTest.namesByText());

  KeyLookupPlansTest() throws Exception {}

  @ParameterizedTest
  @CsvSource({"180, order-%d", "120, %036d"})
  void lookupsByKey_readFewBuffersAfterAnImport(int jobs, String keyFormat) throws SQLException {
    DataSource pool =
        recorder.pool(store.database.superuser(), DurableDatabase.RUNTIME, "force_generic_plan");
    store.database.execute("ALTER TABLE durable.work SET (autovacuum_enabled = off)");
    store.queue().enqueueAllAndCommit(requests(keyFormat, 0, jobs));
    store.database.execute("ANALYZE");
    lookUp(pool, keyFormat, 0);
    for (int from = jobs; from < jobs + IMPORTED_JOBS; from += 1000) {
      store.queue().enqueueAllAndCommit(requests(keyFormat, from, from + 1000));
    }
    recorder.drain();

    lookUp(pool, keyFormat, jobs + IMPORTED_JOBS - 2);

    Map<String, PlanRecorder.Plan> plans = recorder.drain();
    assertThat(plans).containsKeys("FindJobSql.FIND", "NotInsertedSql.QUERY");
    assertThat(plans)
        .allSatisfy((name, plan) ->
            assertThat(plan.buffers()).as(name).isLessThanOrEqualTo(MAX_BUFFERS_PER_SCAN));
    // A sort that is disabled but unavoidable costs ten billion, which would cause JIT compilation.
    assertThat(plans)
        .extractingByKeys("FindJobSql.FIND", "NotInsertedSql.QUERY")
        .allSatisfy(plan -> assertThat(plan.text()).doesNotContainPattern("cost=\\d{11}"));
  }

  /** Makes every call that finds a job by its key, outside and inside a transaction. */
  private void lookUp(DataSource pool, String keyFormat, int job) throws SQLException {
    WorkQueue queue = store.queue(pool);
    String key = keyFormat.formatted(job);
    List<WorkRequest<String, String>> duplicates = requests(keyFormat, job, job + 2);
    assertThat(queue.find(PAYOUT, key)).isPresent();
    queue.enqueueAndCommit(duplicates.get(0));
    queue.enqueueAllAndCommit(duplicates);
    try (Connection tx = pool.getConnection()) {
      tx.setAutoCommit(false);
      queue.in(tx).enqueue(duplicates.get(0));
      queue.in(tx).enqueueAll(duplicates);
      queue.in(tx).reschedule(PAYOUT, key, Instant.parse("2030-01-01T00:00:00Z"));
      queue.in(tx).cancel(PAYOUT, key);
      try (var statement = tx.createStatement();
          var setting = statement.executeQuery("SHOW enable_sort")) {
        setting.next();
        assertThat(setting.getString(1)).as("the application's setting").isEqualTo("on");
      }
      tx.commit();
    }
  }

  private static List<WorkRequest<String, String>> requests(String keyFormat, int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(job -> PAYOUT.request(keyFormat.formatted(job), "x"))
        .toList();
  }
}
