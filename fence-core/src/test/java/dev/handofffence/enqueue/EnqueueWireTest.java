package dev.handofffence.enqueue;

import static dev.handofffence.fixture.EnqueueFixture.request;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.EnqueueFixture;
import dev.handofffence.testing.WireProxy;
import java.sql.Connection;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how many network round trips an enqueue takes. A proxy between the driver and PostgreSQL
 * counts them.
 */
class EnqueueWireTest {

  private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();
  private final WireProxy proxy = database.proxy();

  @BeforeEach
  void createScope() {
    fixture.queue().enqueueAndCommit(request("k0", "first use"));
  }

  @AfterEach
  void close() throws Exception {
    proxy.close();
    fixture.close();
  }

  @Test
  void enqueue_takesOneRoundTripUnderAutosave() throws Exception {
    enqueue_alwaysTakesOneRoundTrip("autosave=conservative");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "prepareThreshold=5",
        "prepareThreshold=0",
        "prepareThreshold=1",
        "defaultRowFetchSize=1",
        "preferQueryMode=extendedForPrepared",
        "binaryTransfer=false"
      })
  void enqueue_alwaysTakesOneRoundTrip(String option) throws Exception {
    try (Connection caller = runtime(option).getConnection()) {
      caller.setAutoCommit(false);
      for (int call = 0; call < 10; call++) {
        begin(caller);
        String id = "wire-" + call;
        assertThat(roundTripsOf(() -> fixture.queue().in(caller).enqueue(request(id, "payload"))))
            .as("call %s", call)
            .isEqualTo(1);
        caller.commit();
      }
    }
  }

  @Test
  void enqueueAllAndCommit_takesTwoRoundTripsForThousandJobs() throws Exception {
    DataSource runtime = runtime();
    WorkQueue queue = fixture.queue(runtime);
    long connectRoundTrips = roundTripsOf(() -> runtime.getConnection().close());

    assertThat(roundTripsOf(() -> queue.enqueueAllAndCommit(EnqueueFixture.requests(1_000, "key"))))
        .isEqualTo(connectRoundTrips + 2);
    assertThat(database.queryValue("SELECT count(*) FROM durable.dispatch")).isEqualTo("1001");
  }

  @Test
  void enqueueAll_takesThreeRoundTripsForThousandJobs() throws Exception {
    try (Connection caller = runtime().getConnection()) {
      caller.setAutoCommit(false);
      begin(caller);
      for (int call = 0; call < 7; call++) {
        var requests = EnqueueFixture.requests(1_000, "call" + call);
        assertThat(roundTripsOf(() -> fixture.queue().in(caller).enqueueAll(requests)))
            .isEqualTo(3);
      }
    }
  }

  @Test
  void enqueueAndCommit_takesOneRoundTrip() throws Exception {
    DataSource runtime = runtime();
    WorkQueue queue = fixture.queue(runtime);
    long connectRoundTrips = roundTripsOf(() -> runtime.getConnection().close());

    assertThat(roundTripsOf(() -> queue.enqueueAndCommit(request("k1", "one"))))
        .isEqualTo(connectRoundTrips + 1);
    assertThat(database.queryValue("SELECT count(*) FROM durable.work")).isEqualTo("2");
  }

  @Test
  void amountAndLabels_needNoFurtherStatement() throws Exception {
    var priced = EnqueueFixture.SEND.amount(payload -> Amount.ofMinorUnits(100, "EUR"));
    var labeled = priced.request("priced", "payload").label("customer", "alice");
    try (Connection caller = runtime().getConnection()) {
      caller.setAutoCommit(false);
      WorkQueue queue = fixture.queue().in(caller);
      queue.enqueue(request("warm", "payload"));

      long plain = proxy.count(() -> queue.enqueue(request("plain", "payload"))).executes();

      assertThat(proxy.count(() -> queue.enqueue(labeled)).executes()).isEqualTo(plain);
      assertThat(queue.enqueue(labeled).isDuplicate()).isTrue();
      caller.commit();
    }
    assertThat(database.queryValue("SELECT count(*) FROM durable.label")).isEqualTo("2");
  }

  @Test
  void statements_stayPreparedOnTheServerAfterWarmUp() throws Exception {
    try (Connection caller = runtime().getConnection()) {
      caller.setAutoCommit(false);
      for (int call = 0; call < 7; call++) {
        begin(caller);
        fixture.queue().in(caller).enqueue(request("warm" + call, "payload"));
        caller.commit();
      }
      begin(caller);
      assertThat(
              proxy
                  .count(() -> fixture.queue().in(caller).enqueue(request("kx", "payload")))
                  .parses())
          .isZero();
      caller.rollback();
    }
  }

  /** Starts the transaction in advance, so that BEGIN is not counted as part of the enqueue. */
  private static void begin(Connection caller) throws Exception {
    try (var statement = caller.createStatement()) {
      statement.execute("SELECT 1");
    }
  }

  private long roundTripsOf(WireProxy.Exchange<Exception> callback) throws Exception {
    return proxy.count(callback).roundTrips();
  }

  private DataSource runtime(String... options) {
    return database.through(proxy, DurableDatabase.RUNTIME, options);
  }
}
