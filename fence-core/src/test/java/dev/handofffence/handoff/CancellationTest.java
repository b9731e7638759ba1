package dev.handofffence.handoff;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.ConnectionHandoffCallback;
import dev.handofffence.fixture.ApplicationSchema;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.RunningJob.Row;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Canceling the token ends a fence call that is waiting for a lock, and the caller's transaction
 * stays usable.
 */
class CancellationTest extends HandoffFixture {

  private final ExecutorService helper = Executors.newSingleThreadExecutor();

  @AfterAll
  void stopHelper() {
    helper.shutdownNow();
  }

  @ParameterizedTest
  @EnumSource
  void tokenCanceledWhileWaitingForARow_abortsTheWaitAndRollsBack(Row row) throws Exception {
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.hold(work, Set.of(row));
      assertCancelEndsTheWait(competitor, (tx, token) -> true);
    }
    assertNothingLocked();
  }

  @Test
  void tokenCanceledWhileWaitingForTheEpoch_abortsTheWaitAndRollsBack() throws Exception {
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.holdEpoch();
      assertCancelEndsTheWait(competitor, (tx, token) -> true);
    }
    assertNothingLocked();
  }

  @Test
  void tokenCanceledWhileTheCallbackWaits_abortsTheWaitAndRollsBack() throws Exception {
    application.authorize("waits");
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.execute("SELECT 1 FROM app.authority WHERE operation = 'waits' FOR UPDATE");
      assertCancelEndsTheWait(
          competitor, (tx, token) -> ApplicationSchema.authorizeAndRecord(tx, "waits"));
    }
    assertNothingLocked();
  }

  @Test
  void tokenCanceledAfterTheLockQuery_rollsBackTheCall() throws Exception {
    CancellationSource source = new CancellationSource();
    Connection intercepted = cancelingAfterRoundTrip(1, source);

    assertThatThrownBy(
            () -> work.run(fence -> fence.execute(intercepted, (tx, t) -> true, source.token())))
        .isInstanceOf(CancellationException.class);
    assertNothingLocked();
    assertSavepointsReleased();
  }

  @Test
  void tokenCanceledAfterTheLockQuery_winsOverARefusal() throws Exception {
    CancellationSource source = new CancellationSource();
    Connection intercepted = cancelingAfterRoundTrip(1, source);
    work.update(Row.DISPATCH, "lease_generation = 2");

    assertThatThrownBy(
            () -> work.run(fence -> fence.execute(intercepted, (tx, t) -> true, source.token())))
        .isInstanceOf(CancellationException.class);
    assertNothingLocked();
  }

  /**
   * Wraps the caller's connection so that the token is canceled after the given round trip. The
   * fence's first round trip is the query that acquires its locks.
   */
  private Connection cancelingAfterRoundTrip(int roundTrip, CancellationSource source) {
    AtomicInteger roundTrips = new AtomicInteger();
    return intercepting(
        Connection.class,
        caller.connection(),
        "prepareStatement",
        statement ->
            roundTrips.incrementAndGet() == roundTrip
                ? intercepting(
                    PreparedStatement.class,
                    requireNonNull((PreparedStatement) statement),
                    "close",
                    result -> {
                      source.cancel();
                      return result;
                    })
                : statement);
  }

  /** Returns a proxy that replaces the result of one method. */
  private static <T> T intercepting(
      Class<T> type, T real, String method, UnaryOperator<@Nullable Object> mapResult) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, called, arguments) -> {
              Object result = called.invoke(real, arguments);
              return called.getName().equals(method) ? mapResult.apply(result) : result;
            });
    return type.cast(proxy);
  }

  /**
   * The fence clears the interrupt flag while it runs SQL, because I/O on an interrupted virtual
   * thread would close the socket.
   */
  @Test
  void interruptedThread_hasItsFlagClearedDuringSqlAndRestored() throws Exception {
    List<Boolean> interrupted = new ArrayList<>();
    Connection intercepted =
        intercepting(
            Connection.class,
            caller.connection(),
            "prepareStatement",
            statement -> {
              interrupted.add(Thread.currentThread().isInterrupted());
              return statement;
            });
    Thread.currentThread().interrupt();
    try {
      boolean prepared =
          work.run(fence ->
                  fence.execute(
                      intercepted,
                      (tx, t) -> Thread.currentThread().isInterrupted(),
                      CancellationToken.none()))
              .orElseThrow()
              .handoffPrepared();
      assertThat(prepared).isTrue();
      assertThat(interrupted).containsExactly(false, false);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  private void assertCancelEndsTheWait(
      CompetingTransaction competitor, ConnectionHandoffCallback<Exception> callback)
      throws Exception {
    caller.execute("SET lock_timeout = 0");
    int backend = caller.backend();
    caller.commit();
    CancellationSource source = new CancellationSource();
    Future<?> waiting = helper.submit(() -> callFence(callback, source.token()));
    competitor.awaitBlocked(backend);
    source.cancel();

    assertThatThrownBy(() -> waiting.get(300, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(CancellationException.class);
    assertThat(caller.queryValue("SELECT 'usable'")).isEqualTo("usable");
    assertThat(caller.scopes()).isEmpty();
    assertSavepointsReleased();
  }
}
