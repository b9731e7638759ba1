package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.record;
import static dev.handofffence.testing.WirePoint.after;
import static dev.handofffence.testing.WirePoint.before;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.CancellationSource;
import dev.handofffence.HandoffCleanupException;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.RunningJob.Row;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WirePoint;
import dev.handofffence.testing.WireProxy;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kills the PostgreSQL backend process or breaks the connection during a fence call. The caller
 * must get the original error or a {@link HandoffCleanupException}, and nothing may be persisted.
 */
class KilledBackendTest extends HandoffFixture {

  private static final String RELEASE_INNER_SAVEPOINT = "RELEASE SAVEPOINT durable_cb";
  private static final String RELEASE_OUTER_SAVEPOINT = "RELEASE SAVEPOINT durable_op";

  private WireProxy proxy;
  private int backend;

  @BeforeEach
  void callThroughAProxy() throws SQLException {
    proxy = database.proxy();
    useProxy(proxy);
    backend = caller.backend();
  }

  @AfterEach
  void closeProxy() {
    proxy.close();
  }

  @Test
  void killedDuringALockWait_throwsTheOriginalError() throws Exception {
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.hold(work, Set.of(Row.WORK));
      var call = Background.start(this::callFenceExpectingNoCallback);
      competitor.awaitBlocked(backend);
      kill();
      assertConnectionLost(catchThrowable(call::result));
    }
  }

  /** The callback runs no SQL after the kill, so the fence is the first to see the failure. */
  @Test
  void killedDuringTheCallback_throwsCleanupException() {
    assertThatThrownBy(() ->
            callFence((tx, token) -> {
              record(tx, "killed");
              kill();
              return true;
            }))
        .isExactlyInstanceOf(HandoffCleanupException.class)
        .hasCauseInstanceOf(SQLException.class);
  }

  @Test
  void killedDuringCallbackSql_rethrowsTheCallbackException() {
    Throwable thrown =
        catchThrowable(() ->
            callFence((tx, token) -> {
              kill();
              return record(tx, "killed");
            }));
    assertThat(thrown).isInstanceOf(SQLException.class);
    assertThat(thrown.getSuppressed()[0]).isInstanceOf(HandoffCleanupException.class);
  }

  @Test
  void killedBeforeTheCallbackThrows_rethrowsWithSuppressedCleanupFailure() {
    IOException callbackFailure = new IOException("gave up");
    assertThatThrownBy(() ->
            callFence((tx, token) -> {
              kill();
              throw callbackFailure;
            }))
        .isSameAs(callbackFailure)
        .satisfies(
            e -> assertThat(e.getSuppressed()[0]).isInstanceOf(HandoffCleanupException.class));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void killedDuringTheCleanup_throwsCleanupException(boolean returnValue) throws Exception {
    try (WireFault cleanup =
        proxy.hold(
            before(returnValue ? RELEASE_INNER_SAVEPOINT : "ROLLBACK TO SAVEPOINT durable_cb"))) {
      var call =
          Background.start(() -> callFence((tx, token) -> record(tx, "cleanup") && returnValue));
      cleanup.awaitReached();
      kill();
      cleanup.release();
      assertThatThrownBy(call::result).isExactlyInstanceOf(HandoffCleanupException.class);
    }
  }

  @Test
  void cleanupResponseLost_throwsCleanupException() {
    proxy.cut(after(RELEASE_OUTER_SAVEPOINT));
    assertThatThrownBy(() -> callFence((tx, token) -> record(tx, "lost")))
        .isExactlyInstanceOf(HandoffCleanupException.class);
  }

  /**
   * After the callback, the fence runs its final checks and releases its savepoints. These steps,
   * together called the cleanup, time out after five seconds, regardless of the application's
   * settings.
   */
  @Test
  @Tag("slow")
  void serverUnresponsiveDuringTheFinalChecks_throwsCleanupExceptionAfterFiveSeconds()
      throws Exception {
    long start = System.nanoTime();
    assertTimesOut(
        after(RELEASE_OUTER_SAVEPOINT), () -> callFence((tx, token) -> record(tx, "silent")));
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(4));
  }

  @Test
  @Tag("slow")
  void serverUnresponsiveDuringCallbackRollback_throwsCleanupException() throws Exception {
    assertTimesOut(
        after(RELEASE_OUTER_SAVEPOINT), () -> callFence((tx, token) -> !record(tx, "silent")));
  }

  /**
   * The proxy keeps the given statement from reaching PostgreSQL, so the fence's cancel requests
   * find nothing to cancel on the server. After five seconds, the fence aborts the connection
   * instead.
   */
  @ParameterizedTest
  @ValueSource(strings = {"SAVEPOINT durable_op", "INSERT INTO app.ledger"})
  @Tag("slow")
  void serverUnresponsiveWhenTheTokenIsCanceled_throwsCleanupException(String statement)
      throws Exception {
    CancellationSource source = new CancellationSource();
    try (WireFault stall = proxy.hold(before(sql -> sql.contains(statement)))) {
      var call =
          Background.start(() -> callFence((tx, token) -> record(tx, "canceled"), source.token()));
      stall.awaitReached();
      source.cancel();
      assertThatThrownBy(call::result)
          .isExactlyInstanceOf(HandoffCleanupException.class)
          .satisfies(
              e -> assertThat(e.getSuppressed()[0]).isInstanceOf(CancellationException.class));
    }
  }

  /** Stalls the connection at the given point, and asserts that the fence call times out. */
  private void assertTimesOut(WirePoint point, Callable<?> call) throws Exception {
    try (WireFault stall = proxy.hold(point)) {
      assertThatThrownBy(Background.start(call)::result)
          .isExactlyInstanceOf(HandoffCleanupException.class);
      assertThat(stall.isReached()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"SAVEPOINT durable_op", "SAVEPOINT durable_cb"})
  void connectionLostDuringTheLockQuery_throwsTheOriginalError(String statement) {
    proxy.cut(before(statement));
    assertConnectionLost(catchThrowable(this::callFenceExpectingNoCallback));
  }

  /** Terminates the backend and waits until its locks are released. */
  private void kill() {
    database.queryValue("SELECT pg_terminate_backend(" + backend + ", 300000)");
  }

  /**
   * Asserts that the error reports a terminated backend (SQLSTATE 57P01) or a connection failure
   * (class 08), with the failed cleanup as a suppressed exception.
   */
  private void assertConnectionLost(Throwable thrown) {
    assertThat(thrown)
        .isInstanceOfSatisfying(
            DataAccessException.class, e -> assertThat(e.sqlState()).matches("57P01|08..."))
        .satisfies(
            e -> assertThat(e.getSuppressed()[0]).isInstanceOf(HandoffCleanupException.class));
  }

  @AfterEach
  void assertNothingPersisted() {
    kill();
    assertNothingLocked();
    assertThat(database.queryValue("SELECT count(*) FROM app.ledger")).isEqualTo("0");
  }
}
