package dev.handofffence.queue;

import static dev.handofffence.queue.Requests.request;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.OperationResult;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.queue.Enqueued;
import dev.handofffence.internal.queue.Enqueuer;
import dev.handofffence.internal.queue.Request;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** Requests that come at the same time share a transaction, and nothing else. */
class SharedTransactionTest {

  private static final Set<Thread.State> WAITS =
      EnumSet.of(Thread.State.WAITING, Thread.State.TIMED_WAITING);

  private final EnqueueFixture fixture = new EnqueueFixture();
  private final DurableDatabase database = fixture.database();
  private final Gate gate = new Gate();
  private final Enqueuer acceptance = withPatience(Duration.ofMinutes(10));
  private final Queue<Thread> callers = new ConcurrentLinkedQueue<>();

  @BeforeEach
  void useTheScopeFirst() {
    fixture.acceptance().enqueue(request("c0", "k0", "first use")).orElseThrow();
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void requestsThatWaited_goTogetherEachWithItsOwnAnswer() {
    var answers = acceptWhileOneIsUnderway(10);
    gate.open();

    assertThat(answers).allSatisfy(answer -> assertThat(answer).succeedsWithin(300, SECONDS));
    assertThat(gate.passed.get()).as("one alone, ten together").isEqualTo(2);
    assertThat(answers.stream().map(answer -> answer.join().orElseThrow().workId()).distinct())
        .hasSize(11);
    assertThat(database.queryValue("SELECT count(*) FROM durable.dispatch")).isEqualTo("12");
    assertThat(
            database.queryValue(
                "SELECT count(DISTINCT xmin::text) FROM durable.work WHERE idempotency_key <> 'k0'"))
        .isEqualTo("2");
  }

  @Test
  void refusalOfOne_isNotTheOthers() {
    List<CompletableFuture<OperationResult<Enqueued>>> answers = acceptWhileOneIsUnderway(2);
    var conflict = accept("c0", "k0", "another content");
    awaitCallers(4);
    gate.open();

    assertThat(answers).allSatisfy(answer -> assertThat(answer).succeedsWithin(300, SECONDS));
    assertThat(answers).allMatch(answer -> answer.join().isSuccess());
    assertThat(conflict).succeedsWithin(300, SECONDS).matches(result -> !result.isSuccess());
  }

  @Test
  void failureOfASharedTrip_isNobodysAnswer() {
    var answers = acceptWhileOneIsUnderway(5);
    gate.fails.set(2); // the first goes alone, the second leads the others
    gate.open();

    assertThat(answers).allSatisfy(answer -> assertThat(answer).succeedsWithin(300, SECONDS));
    assertThat(gate.passed.get()).as("one, five in vain, five alone").isEqualTo(7);
  }

  @Test
  void requestsWhoseTripCommittedAndLostItsAnswer_areNotDuplicates() {
    var answers = acceptWhileOneIsUnderway(5);
    gate.losesAnswer.set(2);
    gate.open();

    assertThat(answers)
        .allSatisfy(
            answer ->
                assertThat(answer)
                    .succeedsWithin(300, SECONDS)
                    .matches(result -> !result.orElseThrow().isDuplicate()));
    assertThat(database.queryValue("SELECT count(*) FROM durable.dispatch")).isEqualTo("7");
  }

  @Test
  void refusalAfterATripInDoubt_isNotGiven_forTheTripMayHaveCommitted() {
    var answers = acceptWhileOneIsUnderway(5);
    fixture.disableScope(Requests.SCOPE);
    gate.fails.set(2);
    gate.open();

    assertThat(answers.subList(1, 6))
        .allSatisfy(
            answer ->
                assertThat(answer)
                    .failsWithin(300, SECONDS)
                    .withThrowableOfType(ExecutionException.class)
                    .withMessageContaining("DUR103"));
  }

  @Test
  void firstUseOfAScopeThatIsUnderway_holdsUpNobodyElse() throws SQLException {
    try (CallerSession holder = CallerSession.open(database)) {
      fixture
          .acceptance()
          .enqueue(holder.connection(), request("new", "first", "first", "one"))
          .orElseThrow();
      var answers = acceptWhileOneIsUnderway(1);
      var second = accept(request("new", "second", "second", "one"));
      awaitCallers(3);
      gate.open();

      assertThat(answers).allSatisfy(answer -> assertThat(answer).succeedsWithin(300, SECONDS));
      assertThat(second).isNotDone();
      holder.commit();
      assertThat(second).succeedsWithin(300, SECONDS).matches(OperationResult::isSuccess);
    }
  }

  @Test
  void tripThatDoesNotComeBack_holdsUpNobodyElse() {
    Enqueuer impatient = withPatience(Duration.ofMillis(1));
    gate.stopped.set(1);
    var stuck = accept(impatient, request("stuck", "stuck", "one"));
    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> gate.waiting.get() == 1);

    assertThat(
            List.of(
                accept(impatient, request("waits0", "waits0", "one")),
                accept(impatient, request("waits1", "waits1", "one"))))
        .allSatisfy(answer -> assertThat(answer).succeedsWithin(300, SECONDS));
    assertThat(stuck).isNotDone();
    gate.open();
    assertThat(stuck).succeedsWithin(300, SECONDS);
  }

  /** They once waited with the caller whose connection had died. */
  @Test
  void requestsInATripThatDoesNotComeBack_areSentAgainAlone() {
    Enqueuer impatient = withPatience(Duration.ofMillis(30));
    gate.stopped.set(2);
    var stuck = accept(impatient, request("stuck", "stuck", "one"));
    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> gate.waiting.get() == 1);
    var group =
        Stream.of("a", "b", "c").map(id -> accept(impatient, request(id, id, "one"))).toList();

    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .until(() -> group.stream().filter(CompletableFuture::isDone).count() == 2);
    assertThat(stuck).isNotDone();
    gate.open();
    assertThat(group)
        .allSatisfy(answer -> assertThat(answer).succeedsWithin(300, SECONDS))
        .allMatch(answer -> answer.join().isSuccess());
  }

  @Test
  void failureOfATripAlone_isThatOfItsCaller() {
    gate.open();
    gate.fails.set(1);

    assertThatThrownBy(() -> acceptance.enqueue(request("c1", "k1", "one")))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR103");
    assertThat(acceptance.enqueue(request("c1", "k1", "one")).isSuccess()).isTrue();
  }

  @Test
  void commandThatWaitsForAnothersTransaction_holdsUpNobodyElse() throws SQLException {
    gate.open();
    try (CallerSession holder = CallerSession.open(database)) {
      Enqueued first =
          fixture
              .acceptance()
              .enqueue(holder.connection(), request("held", "held", "one"))
              .orElseThrow();
      var repeated = List.of(accept("held", "held", "one"), accept("held", "held", "one"));
      Waits.untilBlockedBy(database, holder.backend());

      for (int i = 0; i < 20; i++) {
        assertThat(accept("free" + i, "free" + i, "one")).succeedsWithin(300, SECONDS);
      }
      assertThat(repeated).noneMatch(CompletableFuture::isDone);
      holder.commit();
      assertThat(repeated)
          .allSatisfy(
              answer ->
                  assertThat(answer)
                      .succeedsWithin(300, SECONDS)
                      .matches(result -> result.orElseThrow().workId().equals(first.workId())));
    }
  }

  @Test
  void sameCommandTwiceInOneTrip_isAcceptedOnce() {
    var answers = acceptWhileOneIsUnderway(1);
    answers.add(accept("waits0", "waits0", "one"));
    awaitCallers(3);
    gate.open();

    assertThat(answers).allSatisfy(answer -> assertThat(answer).succeedsWithin(300, SECONDS));
    assertThat(answers.get(2).join().orElseThrow().workId())
        .isEqualTo(answers.get(1).join().orElseThrow().workId());
  }

  private List<CompletableFuture<OperationResult<Enqueued>>> acceptWhileOneIsUnderway(int waiting) {
    List<CompletableFuture<OperationResult<Enqueued>>> answers = new ArrayList<>();
    answers.add(accept("first", "first", "one"));
    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> gate.waiting.get() == 1);
    for (int i = 0; i < waiting; i++) {
      answers.add(accept("waits" + i, "waits" + i, "one"));
    }
    awaitCallers(1 + waiting);
    return answers;
  }

  private Enqueuer withPatience(Duration patience) {
    return new Enqueuer(database.store(), gate, EnqueueLimits.standard(), true, patience);
  }

  private CompletableFuture<OperationResult<Enqueued>> accept(
      String command, String key, String payload) {
    return accept(acceptance, request(command, key, payload));
  }

  private CompletableFuture<OperationResult<Enqueued>> accept(Request request) {
    return accept(acceptance, request);
  }

  private CompletableFuture<OperationResult<Enqueued>> accept(Enqueuer by, Request request) {
    return Background.supply(
        () -> {
          callers.add(Thread.currentThread());
          return by.enqueue(request);
        });
  }

  private void awaitCallers(int count) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .until(
            () ->
                callers.size() == count
                    && callers.stream().allMatch(thread -> WAITS.contains(thread.getState())));
  }

  /** Connections that no caller gets before it is opened, or the first ones do not. */
  private final class Gate extends AbstractDataSource {

    private final CountDownLatch opened = new CountDownLatch(1);
    private final AtomicInteger stopped = new AtomicInteger(Integer.MAX_VALUE);
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicInteger passed = new AtomicInteger();
    private final AtomicInteger fails = new AtomicInteger();
    private final AtomicInteger losesAnswer = new AtomicInteger();

    void open() {
      opened.countDown();
    }

    @Override
    public Connection getConnection() throws SQLException {
      if (waiting.getAndIncrement() < stopped.get()) {
        awaitOpen();
      }
      int number = passed.incrementAndGet();
      if (number == fails.get()) {
        throw new SQLException("No connection, this time", "08001");
      }
      Connection connection = database.runtime().getConnection();
      return number == losesAnswer.get() ? lost(connection) : connection;
    }

    /** Its statements are executed, and their answers do not come. */
    private Connection lost(Connection connection) {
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
