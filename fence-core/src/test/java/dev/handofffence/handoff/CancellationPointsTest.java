package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.authorizeAndRecord;
import static dev.handofffence.fixture.ApplicationSchema.mark;
import static dev.handofffence.fixture.ApplicationSchema.record;
import static dev.handofffence.testing.WirePoint.before;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.RunningJob;
import dev.handofffence.fixture.RunningJob.Row;
import dev.handofffence.testing.Seed;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WireProxy;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Cancels the token at each step of a fence call. After the handoff callback, the fence runs final
 * database checks, which the test names call the decision. A cancellation before these checks start
 * rolls back the whole call. A later cancellation is ignored. Cancellation never affects statements
 * that run after the fence call.
 */
@ExtendWith(Seed.class)
class CancellationPointsTest extends HandoffFixture {

  private CancellationSource source;

  /** The locks on which the fence can block before the callback. */
  enum Lock {
    EPOCH,
    SCOPE,
    WORK,
    DISPATCH,
    PERMIT;

    void hold(CompetingTransaction competitor, RunningJob work) throws SQLException {
      switch (this) {
        case EPOCH -> competitor.holdEpoch();
        case SCOPE -> competitor.holdScope(work);
        default -> competitor.hold(work, Set.of(Row.valueOf(name())));
      }
    }
  }

  @BeforeEach
  void createSource() {
    source = new CancellationSource();
  }

  @Test
  void cancelBeforeTheCall_reachesNeitherServerNorCallback() throws Exception {
    source.cancel();
    try (WireProxy proxy = database.proxy()) {
      useProxy(proxy);
      mark(caller.connection(), "before the call");
      assertThat(
              proxy.count(() -> assertCanceled(() -> callFenceExpectingNoCallback(source.token()))))
          .matches(count -> count.executes() == 0);
      assertOnlyMarkerCommits("before the call");
    }
  }

  @ParameterizedTest
  @EnumSource
  void cancelWhileWaitingForALock_endsTheWait(Lock lock) throws Exception {
    mark(caller.connection(), "waiting for " + lock);
    int backend = caller.backend();
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      lock.hold(competitor, work);
      var call = Background.start(() -> callFenceExpectingNoCallback(source.token()));
      competitor.awaitBlocked(backend);
      source.cancel();
      assertCanceled(call::result);
    }
    assertOnlyMarkerCommits("waiting for " + lock);
  }

  /**
   * PostgreSQL ignores a cancel request that arrives before the statement to be canceled, so the
   * fence must repeat the request.
   */
  @Test
  void cancelBeforeTheStatementArrives_isNotLost() throws Exception {
    try (WireProxy proxy = database.proxy();
        CompetingTransaction competitor = CompetingTransaction.open(database)) {
      useProxy(proxy);
      mark(caller.connection(), "early");
      competitor.hold(work, Set.of(Row.WORK));
      WireFault lockQuery = proxy.hold(before("SAVEPOINT durable_op"));
      var call = Background.start(() -> callFenceExpectingNoCallback(source.token()));
      lockQuery.awaitReached();
      source.cancel();
      lockQuery.release();
      assertCanceled(call::result);
      competitor.commit();
      assertOnlyMarkerCommits("early");
    }
  }

  @Test
  void cancelWhileTheCallbackWaits_endsItsWait() throws Exception {
    application.authorize("blocked");
    mark(caller.connection(), "blocked");
    int backend = caller.backend();
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.execute("SELECT 1 FROM app.authority WHERE operation = 'blocked' FOR UPDATE");
      var call =
          Background.start(
              () -> callFence((tx, token) -> authorizeAndRecord(tx, "blocked"), source.token()));
      competitor.awaitBlocked(backend);
      source.cancel();
      assertThatThrownBy(call::result)
          .isExactlyInstanceOf(CancellationException.class)
          .satisfies(e ->
              assertThat(e.getSuppressed()[0])
                  .isInstanceOfSatisfying(
                      SQLException.class, s -> assertThat(s.getSQLState()).isEqualTo("57014")));
    }
    assertOnlyMarkerCommits("blocked");
  }

  /**
   * The fence calls {@code Connection.isClosed()} after the callback and before the final checks.
   * The test intercepts that method to cancel the token at exactly that point.
   */
  @Test
  void cancelAfterTheCallback_isSeenBeforeTheDecision() throws Exception {
    mark(caller.connection(), "undecided");
    AtomicBoolean hasReturned = new AtomicBoolean();
    Connection intercepted =
        intercepting(caller.connection(), "isClosed", () -> cancelIf(hasReturned.get()));
    assertCanceled(() ->
        work.handOff(
            intercepted,
            (tx, t) -> record(tx, "undecided") && !hasReturned.getAndSet(true),
            source.token()));
    assertOnlyMarkerCommits("undecided");
  }

  private void cancelIf(boolean condition) {
    if (condition) {
      source.cancel();
    }
  }

  /** Returns a proxy that runs an action before the given method. */
  private static Connection intercepting(Connection real, String method, Runnable before) {
    return (Connection)
        Proxy.newProxyInstance(
            Connection.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (self, called, arguments) -> {
              if (called.getName().equals(method)) {
                before.run();
              }
              return called.invoke(real, arguments);
            });
  }

  @Test
  void cancelAfterTheDecision_changesNothing() throws Exception {
    try (WireProxy proxy = database.proxy()) {
      useProxy(proxy);
      WireFault finalChecks = proxy.hold(before("SAVEPOINT durable_check"));
      var call =
          Background.start(() -> callFence((tx, t) -> record(tx, "decided"), source.token()));
      finalChecks.awaitReached();
      source.cancel();
      finalChecks.release();
      assertThat(call.result().orElseThrow().handoffPrepared()).isTrue();
      caller.commit();
      assertThat(application.isRecorded("decided")).isTrue();
    }
  }

  /** An interrupt neither cancels the call nor closes the connection. */
  @Test
  void interruptedThread_finishesTheCallAndStaysInterrupted() throws Exception {
    Thread.currentThread().interrupt();
    try {
      assertThat(callFence((tx, token) -> Thread.currentThread().isInterrupted()).orElseThrow())
          .matches(HandoffResult::handoffPrepared);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
    assertThat(caller.queryValue("SELECT 'usable'")).isEqualTo("usable");
  }

  /**
   * Cancels at random times. Each fence call must either complete or roll back entirely, and the
   * cancel request must never abort a later statement.
   */
  @Test
  @Tag("slow")
  void cancelAtAnyMoment_neverHitsALaterStatement() throws Exception {
    long seed = Seed.value();
    Random random = new Random(seed);
    caller.execute("SELECT 1");
    int canceled = 0;
    for (int round = 0; round < 200; round++) {
      String operation = "round " + round;
      CancellationSource roundSource = new CancellationSource();
      AtomicBoolean callFinished = new AtomicBoolean();
      // Ensures that some calls finish before cancellation, even on a slow machine.
      long delay = round % 10 == 0 ? TimeUnit.HOURS.toNanos(1) : random.nextInt(10_000_000);
      var canceler = Background.start(() -> cancelAfter(roundSource, delay, callFinished));
      // Ensures that some calls are still running at cancellation, however late it comes.
      int callbackMillis = round % 10 == 5 ? 300_000 : random.nextInt(40);
      boolean prepared = isPrepared(operation, callbackMillis, roundSource);
      for (int later = 0; later < 3; later++) {
        assertThat(
                caller.queryValue(
                    "SELECT count(*) FROM app.ledger WHERE operation = '" + operation + "'"))
            .as("seed %s, %s", seed, operation)
            .isEqualTo(prepared ? "1" : "0");
      }
      callFinished.set(true);
      canceler.result();
      caller.commit();
      canceled += prepared ? 0 : 1;
    }
    assertThat(canceled).as("rounds that were canceled, seed %s", seed).isBetween(20, 180);
  }

  /**
   * Calls the fence with a callback that sleeps for the given time, so that the call races with the
   * cancellation. Returns true if the handoff was prepared, and false if it was canceled.
   */
  private boolean isPrepared(String operation, int millis, CancellationSource roundSource)
      throws Exception {
    try {
      return callFence(
              (tx, token) -> record(tx, operation) && sleepOnServer(millis), roundSource.token())
          .orElseThrow()
          .handoffPrepared();
    } catch (CancellationException e) {
      return false;
    }
  }

  private boolean sleepOnServer(int millis) throws SQLException {
    caller.execute("SELECT pg_sleep(" + millis + " / 1000.0)");
    return true;
  }

  /** Cancels after the delay or when the call finishes, whichever is first. */
  private static boolean cancelAfter(
      CancellationSource source, long nanos, AtomicBoolean callFinished) {
    long end = System.nanoTime() + nanos;
    while (System.nanoTime() - end < 0 && !callFinished.get()) {
      Thread.onSpinWait();
    }
    source.cancel();
    return true;
  }

  private OperationResult<HandoffResult> callFenceExpectingNoCallback(CancellationToken token)
      throws Exception {
    return callFence(
        (tx, t) -> {
          throw new AssertionError("The callback must not run");
        },
        token);
  }

  private static void assertCanceled(ThrowingCallable call) {
    assertThatThrownBy(call).isExactlyInstanceOf(CancellationException.class);
  }

  /**
   * Asserts that the fence released its locks and savepoints, and then commits. The commit must
   * store the marker row that the caller wrote before the fence call, but not the callback's ledger
   * row.
   */
  private void assertOnlyMarkerCommits(String operation) throws SQLException {
    assertNothingLocked();
    assertSavepointsReleased();
    caller.commit();
    assertThat(application.isMarked(operation)).isTrue();
    assertThat(application.isRecorded(operation)).isFalse();
  }
}
