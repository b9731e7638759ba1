package dev.handofffence.internal.enqueue;

import static dev.handofffence.internal.Internals.identityOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.Concurrently;
import dev.handofffence.fixture.CountingConnections;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.EnqueueFixture;
import dev.handofffence.fixture.PageReads;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the results, round trips, lock order and cost of the enqueue statements.
 *
 * <p>The first use of a scope or contract takes three round trips. The first insert writes nothing,
 * because the scope or contract has no row yet. A query then identifies this cause, and a second
 * insert writes the missing row along with the jobs.
 */
class EnqueueSqlTest {

  private static final WorkContract<String, String> SEND =
      WorkContract.of(
          "receipts.send", PayloadCodecs.text(), PayloadCodecs.text(), ProviderSafety.IDEMPOTENT);

  @AutoClose private final DurableDatabase database = DurableDatabase.fresh();
  private final PageReads pageReads = new PageReads(database);
  private final RequestEncoder encoder = new RequestEncoder(UUID.randomUUID(), 1024);

  /**
   * The insert that creates the scope and contract rows must check the epoch again, because a
   * rotation can happen between round trips.
   */
  @Test
  void firstUse_writesNothingForAnotherEpoch() throws SQLException {
    StoreIdentity rotated = new StoreIdentity(database.storeId(), UUID.randomUUID());
    EnqueueSql sql = EnqueueSql.LIBRARY_TRANSACTION;
    try (Connection connection = database.runtime().getConnection()) {
      sql.insert(connection, rotated, requests("c", 1), true);
    }
    assertThat(
            database.queryValue(
                "SELECT (SELECT count(*) FROM durable.scope) + (SELECT count(*) FROM durable.contract)"))
        .isEqualTo("0");
  }

  @Test
  void mixedBatch_hasOneResultPerRequest() throws SQLException {
    var request = SEND.request("key", "one");
    run(database.runtime(), jobs(request));

    var results =
        run(
            database.runtime(),
            jobs(
                SEND.request("new", "one"),
                request,
                SEND.request("key", "other"),
                SEND.request("late", "x").deadline(Instant.EPOCH)));

    assertThat(results.subList(0, 2))
        .extracting(result -> result.orElseThrow().isDuplicate())
        .containsExactly(false, true);
    assertThat(results.subList(2, 4))
        .containsExactly(
            OperationResult.failure(Problem.IDEMPOTENCY_CONFLICT),
            OperationResult.failure(Problem.DEADLINE_PASSED));
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("2");
  }

  @Test
  void batchInADisabledScope_insertsNothing() throws SQLException {
    run(database.runtime(), requests("first", 2));
    database.execute(EnqueueFixture.DISABLE);

    assertThat(run(database.runtime(), requests("second", 2)))
        .containsOnly(OperationResult.failure(Problem.SCOPE_DISABLED));
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("2");
  }

  @Test
  void batch_takesOneRoundTripAfterFirstUse() throws SQLException {
    CountingConnections connections = new CountingConnections(database.runtime());
    run(connections, requests("first", 20));
    assertThat(connections.roundTrips()).isEqualTo(3);
    run(connections, requests("second", 20));
    assertThat(connections.roundTrips()).isEqualTo(4);
  }

  @Test
  void concurrentFirstUseOfAScope_doesNotDeadlock() {
    Concurrently.run(16, i -> run(database.runtime(), requests("batch" + i + "-", 20)));

    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("320");
    assertThat(database.queryValue("SELECT count(*) FROM durable.scope")).isEqualTo("1");
  }

  /**
   * Plans that a session cached while the tables were small must remain efficient after the tables
   * grow.
   */
  @Test
  @Tag("slow")
  void pageReads_doNotGrowWithStoreSize() throws SQLException {
    try (Connection connection = database.runtime().getConnection()) {
      IntStream.range(0, 12).forEach(i -> pages(connection, "warm" + i));
      Map<String, Integer> smallStorePages = pages(connection, "few");

      WorkRows.of(database, SEND).inScopes("'tenant-' || n % 5").write(50_000);
      database.execute(
          """
          INSERT INTO durable.contract
          SELECT contract_key + n, name || n, version, payload_format, result_format, provider_safety, max_attempts,
              retry_initial, retry_maximum, max_age, lease_duration, attempt_timeout
          FROM durable.contract, generate_series(1, 5000) AS n
          """);
      Map<String, Integer> largeStorePages = pages(connection, "many");

      assertThat(largeStorePages)
          .allSatisfy((batch, pages) ->
              assertThat(pages)
                  .as(batch)
                  .isLessThanOrEqualTo(2 * smallStorePages.getOrDefault(batch, 0) + 50));
    }
  }

  /** Enqueues the same batch twice and returns the number of pages that each call accessed. */
  private Map<String, Integer> pages(Connection connection, String prefix) {
    Map<String, Integer> pages = new TreeMap<>();
    pages.put("eight new", enqueue(connection, requests(prefix, 8)));
    pages.put("eight duplicates", enqueue(connection, requests(prefix, 8)));
    return pages;
  }

  /** Enqueues the jobs and returns the number of table and index pages that were accessed. */
  private int enqueue(Connection connection, List<NewWork> jobs) {
    try {
      long before = pageReads.total(connection);
      assertThat(
              new EnqueueCall(identityOf(database), EnqueueSql.LIBRARY_TRANSACTION, jobs)
                  .run(connection))
          .hasSize(jobs.size());
      return (int) (pageReads.total(connection) - before);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private List<NewWork> requests(String prefix, int count) {
    return encoder.encode(
        "tenant-1",
        IntStream.range(0, count).mapToObj(n -> SEND.request(prefix + n, "payload")).toList());
  }

  private List<NewWork> jobs(WorkRequest<?, ?>... requests) {
    return encoder.encode("tenant-1", List.of(requests));
  }

  private List<OperationResult<Enqueued>> run(DataSource source, List<NewWork> jobs)
      throws SQLException {
    try (Connection connection = source.getConnection()) {
      var results =
          new EnqueueCall(identityOf(database), EnqueueSql.LIBRARY_TRANSACTION, jobs)
              .run(connection);
      return jobs.stream().map(job -> Objects.requireNonNull(results.get(job.id()))).toList();
    }
  }
}
