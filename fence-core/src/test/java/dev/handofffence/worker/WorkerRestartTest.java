package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.FenceException;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.ApplicationSchema;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.queue.Enqueuer;
import dev.handofffence.internal.queue.Request;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Proof 32: the server crashes and restarts under load; nothing is lost and nothing doubled. */
@Timeout(300)
class WorkerRestartTest {

  private static final int WORKS = 300;
  private static final int RESTARTS = 3;
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private static final WorkContract<String, String> SEND =
      Store.definition(
              ProviderSafety.PROVIDER_KEYED,
              RetryPolicy.maxAttempts(1_000).backoff(Duration.ofMillis(10), Duration.ofMillis(200)))
          .timeout(Duration.ofMinutes(5))
          .leaseDuration(Duration.ofSeconds(2));

  private final PostgresServer server = PostgresServer.startDurable();
  private final DurableDatabase database = DurableDatabase.create(server);

  /** Effects by provider key: a repeated call with a known key has none. */
  private final Map<String, String> effects = new ConcurrentHashMap<>();

  private final AtomicInteger calls = new AtomicInteger();

  @AfterEach
  void close() {
    server.close();
  }

  @Test
  void workers_comeBackAndNothingIsLostOrDoubled() {
    ApplicationSchema.create(database);
    List<Worker.Builder> workers = List.of(runtime(), runtime());
    List<Worker> hosts = workers.stream().map(worker -> worker.start()).toList();
    CompletableFuture<Void> load = Background.run(() -> enqueueAll());

    for (int restart = 1; restart <= RESTARTS; restart++) {
      int share = restart * WORKS / (RESTARTS + 1);
      WorkerFixture.until(() -> effects.size() >= share || load.isCompletedExceptionally());
      server.restart();
    }

    load.join();
    Awaitility.await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(100))
        .until(
            () -> count("SELECT count(*) FROM durable.work_state WHERE state <> 'succeeded'") == 0);
    // One host may have done the rest while the other was still between two tries to connect.
    hosts.forEach(host -> WorkerFixture.until(() -> host.health().isHealthy()));
    hosts.forEach(host -> assertThat(host.drain(WorkerFixture.PATIENCE)).isTrue());
    assertThat(count("SELECT count(*) FROM durable.work")).isEqualTo(WORKS);
    assertThat(effects).hasSize(WORKS);
    assertThat(count("SELECT count(*) FROM app.ledger")).isEqualTo(WORKS);
    assertThat(
            count(
                "SELECT count(*) FROM durable.work WHERE work_id::text NOT IN (SELECT operation FROM app.ledger)"))
        .as("Works never handed off")
        .isZero();
    assertThat(
            count(
                "SELECT count(*) FROM (SELECT FROM durable.permit WHERE state = 'applied' GROUP BY scope_key, work_id HAVING count(*) > 1) AS twice"))
        .as("Works that succeeded twice")
        .isZero();
    assertThat(calls.get())
        .as("calls of the provider, without a permit for each")
        .isLessThanOrEqualTo(count("SELECT count(*) FROM durable.permit"));
  }

  /** Repeats a command whose outcome it does not know, as an application does. */
  private void enqueueAll() {
    Enqueuer acceptance =
        new Enqueuer(database.store(), database.runtime(), EnqueueLimits.standard(), true);
    List<Integer> left = new ArrayList<>(IntStream.range(0, WORKS).boxed().toList());
    while (!left.isEmpty()) {
      try {
        acceptance.enqueue(request(left.get(0))).orElseThrow();
        left.remove(0);
      } catch (FenceException | DataAccessException e) {
        LockSupport.parkNanos(10_000_000); // the server is away; the same command again
      }
    }
  }

  private static Request request(int number) {
    return new Request("tenant-" + number % 5, SEND.request("key-" + number, "a note"));
  }

  private Worker.Builder runtime() {
    return Worker.builder(WorkQueue.of(database.runtime()))
        .dispatcher(database.dispatcher())
        .concurrency(4)
        .register(Body.executor(SEND, this::execute));
  }

  /** Hands off in a transaction of its own, and sends only what it knows to be committed. */
  private WorkExit<String> execute(WorkContext<String, String> work) {
    String key = work.providerKey().toString();
    try (Connection transaction = database.runtime().getConnection()) {
      transaction.setAutoCommit(false);
      var handoff =
          work.fence()
              .execute(transaction, (given, token) -> prepare(given, key), work.cancellation());
      if (!handoff.isSuccess()) {
        return WorkExit.retryBeforeEffect("refused");
      }
      transaction.commit();
    } catch (SQLException | DataAccessException | FenceException e) {
      return WorkExit.retryBeforeEffect("database");
    }
    send(key);
    return WorkExit.succeeded("sent");
  }

  /** What an earlier attempt prepared is prepared again: the provider knows its key. */
  private static boolean prepare(Connection transaction, String key) throws SQLException {
    ApplicationSchema.record(transaction, key);
    return true;
  }

  private void send(String key) {
    calls.incrementAndGet();
    effects.putIfAbsent(key, "done");
  }

  private int count(String question) {
    try {
      return Integer.parseInt(database.queryValue(question));
    } catch (IllegalStateException e) {
      return -1; // the server is still starting
    }
  }
}
