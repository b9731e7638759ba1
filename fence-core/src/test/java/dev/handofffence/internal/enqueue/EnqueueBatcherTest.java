package dev.handofffence.internal.enqueue;

import static dev.handofffence.fixture.EnqueueFixture.SCOPE;
import static dev.handofffence.fixture.EnqueueFixture.request;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.EnqueueResult;
import dev.handofffence.FenceException;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.EnqueueFixture;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.AbstractDataSource;

/**
 * Tests the batching of concurrent enqueue calls. The calls share a transaction, but must not
 * affect each other's results.
 */
class EnqueueBatcherTest {

  private static final Set<Thread.State> WAITING_STATES =
      EnumSet.of(Thread.State.WAITING, Thread.State.TIMED_WAITING);

  @AutoClose private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();
  private final Gate gate = new Gate();
  private final Enqueuer enqueuer = withMaxWait(Duration.ofMinutes(10));
  private final Queue<Thread> callers = new ConcurrentLinkedQueue<>();

  @BeforeEach
  void createScope() {
    fixture.queue().enqueueAndCommit(request("k0", "first use"));
  }

  @Test
  void concurrentRequests_shareOneTransaction() {
    var futures = enqueueBehindBlockedCall(10);
    gate.open();

    assertThat(futures).allSatisfy(future -> assertThat(future).succeedsWithin(300, SECONDS));
    assertThat(gate.passed.get()).as("one unbatched request and one batch").isEqualTo(2);
    assertThat(futures.stream().map(future -> future.join().workId()).distinct()).hasSize(11);
    assertThat(database.queryValue("SELECT count(*) FROM durable.dispatch")).isEqualTo("12");
    assertThat(
            database.queryValue(
                "SELECT count(DISTINCT xmin::text) FROM durable.work WHERE idempotency_key <> 'k0'"))
        .isEqualTo("2");
  }

  @Test
  void rejectedRequest_doesNotAffectOthers() {
    List<CompletableFuture<EnqueueResult>> futures = enqueueBehindBlockedCall(2);
    var conflict = enqueue("k0", "another content");
    awaitCallers(4);
    gate.open();

    assertThat(futures).allSatisfy(future -> assertThat(future).succeedsWithin(300, SECONDS));
    assertThat(futures).allMatch(future -> EnqueueFixture.isNew(future.join()));
    assertThat(conflict)
        .failsWithin(300, SECONDS)
        .withThrowableThat()
        .withMessageContaining("DUR102");
  }

  @Test
  void failedBatch_isRetriedIndividually() {
    var futures = enqueueBehindBlockedCall(5);
    gate.failAtRequest.set(2); // The second connection is used for the batch.
    gate.open();

    assertThat(futures).allSatisfy(future -> assertThat(future).succeedsWithin(300, SECONDS));
    assertThat(gate.passed.get()).as("one request, one failed batch, five retries").isEqualTo(7);
  }

  @Test
  void retryAfterLostResponse_isNotADuplicate() {
    var futures = enqueueBehindBlockedCall(5);
    gate.dropResponseAtRequest.set(2);
    gate.open();

    assertThat(futures)
        .allSatisfy(
            future ->
                assertThat(future)
                    .succeedsWithin(300, SECONDS)
                    .matches(result -> !result.isDuplicate()));
    assertThat(database.queryValue("SELECT count(*) FROM durable.dispatch")).isEqualTo("7");
  }

  @Test
  void rejectedRetryAfterConnectionFailure_reportsUnavailable() {
    var futures = enqueueBehindBlockedCall(5);
    fixture.disableScope(SCOPE);
    gate.failAtRequest.set(2);
    gate.open();

    assertThat(futures.subList(1, 6))
        .allSatisfy(
            future ->
                assertThat(future)
                    .failsWithin(300, SECONDS)
                    .withThrowableOfType(ExecutionException.class)
                    .withMessageContaining("DUR103"));
  }

  @Test
  void uncommittedScope_doesNotBlockOtherCallers() throws SQLException {
    try (CallerSession holder = CallerSession.open(database)) {
      fixture.queue().scope("new").in(holder.connection()).enqueue(request("first", "one"));
      var futures = enqueueBehindBlockedCall(1);
      var second = enqueue(enqueuer, "new", request("second", "one"));
      awaitCallers(3);
      gate.open();

      assertThat(futures).allSatisfy(future -> assertThat(future).succeedsWithin(300, SECONDS));
      assertThat(second).isNotDone();
      holder.commit();
      assertThat(second).succeedsWithin(300, SECONDS).matches(EnqueueFixture::isNew);
    }
  }

  @Test
  void stalledBatch_doesNotBlockLaterBatches() {
    Enqueuer shortWait = withMaxWait(Duration.ofMillis(1));
    gate.requestsToBlock.set(1);
    var stuck = enqueue(shortWait, SCOPE, request("stuck", "one"));
    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> gate.waiting.get() == 1);

    assertThat(
            List.of(
                enqueue(shortWait, SCOPE, request("waits0", "one")),
                enqueue(shortWait, SCOPE, request("waits1", "one"))))
        .allSatisfy(future -> assertThat(future).succeedsWithin(300, SECONDS));
    assertThat(stuck).isNotDone();
    gate.open();
    assertThat(stuck).succeedsWithin(300, SECONDS);
  }

  @Test
  void stalledBatch_isRetriedIndividually() {
    Enqueuer shortWait = withMaxWait(Duration.ofMillis(30));
    gate.requestsToBlock.set(2);
    var stuck = enqueue(shortWait, SCOPE, request("stuck", "one"));
    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> gate.waiting.get() == 1);
    var group =
        Stream.of("a", "b", "c").map(id -> enqueue(shortWait, SCOPE, request(id, "one"))).toList();

    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .until(() -> group.stream().filter(CompletableFuture::isDone).count() == 2);
    assertThat(stuck).isNotDone();
    gate.open();
    assertThat(group)
        .allSatisfy(future -> assertThat(future).succeedsWithin(300, SECONDS))
        .allMatch(future -> EnqueueFixture.isNew(future.join()));
  }

  @Test
  void singleRequestFailure_propagates() {
    gate.open();
    gate.failAtRequest.set(1);

    assertThatThrownBy(() -> enqueuer.enqueueAndCommit(SCOPE, List.of(request("k1", "one"))))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR103");
    assertThat(enqueuer.enqueueAndCommit(SCOPE, List.of(request("k1", "one"))))
        .singleElement()
        .matches(EnqueueFixture::isNew);
  }

  @Test
  void blockedDuplicate_doesNotBlockOtherCallers() throws SQLException {
    gate.open();
    try (CallerSession holder = CallerSession.open(database)) {
      EnqueueResult first = fixture.queue().in(holder.connection()).enqueue(request("held", "one"));
      var repeated = List.of(enqueue("held", "one"), enqueue("held", "one"));
      Waits.untilBlockedBy(database, holder.backend());

      for (int i = 0; i < 20; i++) {
        assertThat(enqueue("free" + i, "one")).succeedsWithin(300, SECONDS);
      }
      assertThat(repeated).noneMatch(CompletableFuture::isDone);
      holder.commit();
      assertThat(repeated)
          .allSatisfy(
              future ->
                  assertThat(future)
                      .succeedsWithin(300, SECONDS)
                      .matches(result -> result.workId().equals(first.workId())));
    }
  }

  @Test
  void duplicatesInOneBatch_createOneJob() {
    var futures = enqueueBehindBlockedCall(1);
    futures.add(enqueue("waits0", "one"));
    awaitCallers(3);
    gate.open();

    assertThat(futures).allSatisfy(future -> assertThat(future).succeedsWithin(300, SECONDS));
    assertThat(futures.get(2).join().workId()).isEqualTo(futures.get(1).join().workId());
  }

  /**
   * Starts one enqueue call that blocks while getting a connection. Then starts {@code waiting}
   * more calls, which queue up behind the first and form a batch. Returns the futures of all calls,
   * starting with the blocked one.
   */
  private List<CompletableFuture<EnqueueResult>> enqueueBehindBlockedCall(int waiting) {
    List<CompletableFuture<EnqueueResult>> futures = new ArrayList<>();
    futures.add(enqueue("first", "one"));
    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> gate.waiting.get() == 1);
    for (int i = 0; i < waiting; i++) {
      futures.add(enqueue("waits" + i, "one"));
    }
    awaitCallers(1 + waiting);
    return futures;
  }

  private Enqueuer withMaxWait(Duration maxWait) {
    return new Enqueuer(new StoreIdentity(fixture.storeId, fixture.epoch), gate, 1024, maxWait);
  }

  private CompletableFuture<EnqueueResult> enqueue(String key, String payload) {
    return enqueue(enqueuer, SCOPE, request(key, payload));
  }

  private CompletableFuture<EnqueueResult> enqueue(
      Enqueuer target, String scope, WorkRequest<?, ?> request) {
    return Background.supply(
        () -> {
          callers.add(Thread.currentThread());
          return target.enqueueAndCommit(scope, List.of(request)).get(0);
        });
  }

  /** Waits until the given number of enqueue calls have started and all of them are blocked. */
  private void awaitCallers(int count) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .until(
            () ->
                callers.size() == count
                    && callers.stream()
                        .allMatch(thread -> WAITING_STATES.contains(thread.getState())));
  }

  /**
   * A data source that blocks connection requests until {@link #open} is called. A test can also
   * select a connection request by its number, counting from 1. That request then either fails or
   * returns a connection that drops the server's responses.
   */
  private final class Gate extends AbstractDataSource {

    private final CountDownLatch opened = new CountDownLatch(1);
    private final AtomicInteger requestsToBlock = new AtomicInteger(Integer.MAX_VALUE);
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicInteger passed = new AtomicInteger();
    private final AtomicInteger failAtRequest = new AtomicInteger();
    private final AtomicInteger dropResponseAtRequest = new AtomicInteger();

    void open() {
      opened.countDown();
    }

    @Override
    public Connection getConnection() throws SQLException {
      if (waiting.getAndIncrement() < requestsToBlock.get()) {
        awaitOpen();
      }
      int number = passed.incrementAndGet();
      if (number == failAtRequest.get()) {
        throw new SQLException("Connection refused", "08001");
      }
      Connection connection = database.runtime().getConnection();
      return number == dropResponseAtRequest.get() ? droppingResponses(connection) : connection;
    }

    /** Executes statements but drops their responses. */
    private Connection droppingResponses(Connection connection) {
      return FailingConnections.afterExecution(
          connection, () -> new SQLException("The connection was lost", "08006"));
    }

    private void awaitOpen() throws SQLException {
      try {
        opened.await();
      } catch (InterruptedException e) {
        throw new SQLException(e);
      }
    }

    @Override
    public Connection getConnection(String user, String password) {
      throw new UnsupportedOperationException();
    }
  }
}
