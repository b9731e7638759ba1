package dev.handofffence.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EnqueueSqlTest {

  private static final WorkContract<String, String> SEND =
      WorkContract.of(
          "receipts.send", PayloadCodecs.text(), PayloadCodecs.text(), ProviderSafety.IDEMPOTENT);

  private final DurableDatabase database = DurableDatabase.create();
  private final RequestEncoder encoder = new RequestEncoder(EnqueueLimits.standard());

  @AfterEach
  void close() {
    database.close();
  }

  /** The epoch can be rotated between the trip that explained the first use and this one. */
  @Test
  void firstUse_writesNothingForAnotherEpoch() throws SQLException {
    StoreIdentity rotated = StoreIdentity.of(database.store().storeId(), UUID.randomUUID());
    EnqueueSql sql = EnqueueSql.inOwnTransactions(true);
    try (Connection connection = database.runtime().getConnection()) {
      sql.send(connection, sql.enqueueFirst, sql.enqueueFirst.bind(rotated, requests("c", 1)));
    }
    assertThat(
            database.queryValue(
                "SELECT (SELECT count(*) FROM durable.scope) + (SELECT count(*) FROM durable.contract)"))
        .isEqualTo("0");
  }

  /** The plans of the session were made when all tables were small. */
  @Test
  void acceptance_readsAsMuchOfAFullStoreAsOfAnEmptyOne() throws SQLException {
    try (Connection connection = database.runtime().getConnection()) {
      IntStream.range(0, 12).forEach(i -> pages(connection, "warm" + i));
      Map<String, Integer> few = pages(connection, "few");

      WorkRows.of(database, SEND).inScopes("'tenant-' || n % 5").write(50_000);
      database.execute(
          """
          INSERT INTO durable.contract
          SELECT contract_key + n, name || n, version, payload_format, result_format, provider_safety, max_attempts,
              retry_initial, retry_maximum, max_age, attempt_offsets, lease_duration, attempt_timeout, notify_on_completion
          FROM durable.contract, generate_series(1, 5000) AS n
          """);
      Map<String, Integer> many = pages(connection, "many");

      assertThat(many)
          .allSatisfy(
              (trip, pages) ->
                  assertThat(pages)
                      .as(trip)
                      .isLessThanOrEqualTo(2 * few.getOrDefault(trip, 0) + 50));
    }
  }

  private Map<String, Integer> pages(Connection connection, String command) {
    Map<String, Integer> pages = new TreeMap<>();
    pages.put("eight new", accept(connection, requests(command, 8)));
    pages.put("eight known", accept(connection, requests(command, 8)));
    return pages;
  }

  /** Returns how many pages of tables and indexes the session has asked for. */
  private int accept(Connection connection, List<NewWork> works) {
    try {
      long before = pages(connection);
      assertThat(
              new EnqueueCall(database.store(), EnqueueSql.inOwnTransactions(true), works)
                  .run(connection))
          .hasSize(works.size());
      return (int) (pages(connection) - before);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private long pages(Connection connection) throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute("SELECT pg_stat_force_next_flush()");
    }
    return Long.parseLong(
        database.queryValue(
            "SELECT sum(heap_blks_hit + heap_blks_read + coalesce(idx_blks_hit + idx_blks_read, 0))"
                + " FROM pg_statio_user_tables WHERE schemaname = 'durable'"));
  }

  private List<NewWork> requests(String command, int count) {
    return encoder.encode(
        IntStream.range(0, count)
            .mapToObj(n -> new Request("tenant-" + n % 4, SEND.request(command + n, "payload")))
            .toList());
  }
}
