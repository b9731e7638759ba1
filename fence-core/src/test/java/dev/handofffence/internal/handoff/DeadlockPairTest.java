package dev.handofffence.internal.handoff;

import static dev.handofffence.fixture.ApplicationSchema.authorizeAndRecord;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationToken;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.RunningJob;
import dev.handofffence.fixture.Waits;
import dev.handofffence.handoff.HandoffFixture;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the rule that a transaction must acquire the fence's locks before it locks application
 * rows. Reversing the order can cause a deadlock (SQLSTATE 40P01). Transactions that follow the
 * rule never deadlock with each other.
 *
 * <p>Use {@code -Dfence.deadlock.rounds=10000} for a longer run.
 */
class DeadlockPairTest extends HandoffFixture {

  private static final int ROUNDS = Integer.getInteger("fence.deadlock.rounds", 1_000);
  private static final String DEADLOCK_DETECTED = "40P01";

  private static final String LOCK_AUTHORITY =
      "SELECT 1 FROM app.authority WHERE operation = 'send' FOR UPDATE";

  private CallerSession fenceFirst;
  private CallerSession applicationFirst;

  @BeforeEach
  void openSessions() throws SQLException {
    database.execute(
        "TRUNCATE app.ledger; INSERT INTO app.authority VALUES ('send', true) ON CONFLICT DO NOTHING");
    fenceFirst = openSession();
    applicationFirst = openSession();
  }

  @AfterEach
  void closeSessions() throws SQLException {
    fenceFirst.close();
    applicationFirst.close();
  }

  @Test
  void reversedLockOrder_causesADeadlockInTheFence() throws Exception {
    detectDeadlocksFirst(applicationFirst);
    applicationFirst.execute(LOCK_AUTHORITY);
    var other = Background.start(() -> handOff(fenceFirst));
    Waits.untilBlockedBy(database, applicationFirst.backend());

    assertThatThrownBy(() -> handOff(applicationFirst))
        .isInstanceOfSatisfying(
            DataAccessException.class, e -> assertThat(e.sqlState()).isEqualTo(DEADLOCK_DETECTED));
    assertThat(applicationFirst.scopes()).isEmpty();
    applicationFirst.connection().rollback();
    assertThat(other.result()).isTrue();
  }

  @Test
  void reversedLockOrderInAnotherSession_causesADeadlockInTheCallback() throws Exception {
    detectDeadlocksFirst(fenceFirst);
    int fenceBackend = fenceFirst.backend();
    applicationFirst.execute(LOCK_AUTHORITY);
    CountDownLatch inCallback = new CountDownLatch(1);
    CountDownLatch otherWaits = new CountDownLatch(1);
    var first =
        Background.start(() ->
            work.handOff(
                fenceFirst.connection(),
                (tx, token) -> {
                  inCallback.countDown();
                  otherWaits.await();
                  return authorizeAndRecord(tx, "send");
                },
                CancellationToken.none()));
    inCallback.await();
    var other = Background.start(() -> handOff(applicationFirst));
    Waits.untilBlockedBy(database, fenceBackend);
    otherWaits.countDown();

    assertThatThrownBy(first::result)
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo(DEADLOCK_DETECTED));
    fenceFirst.connection().rollback();
    assertThat(other.result()).isTrue();
  }

  /** Two handoffs and another writer contend for the same rows in the correct order. */
  @Test
  void consistentLockOrder_neverDeadlocks() throws Exception {
    RunningJob second = RunningJob.create(database);
    AtomicInteger rounds = new AtomicInteger();
    try (CallerSession writer = openSession()) {
      List<Background<Integer>> workers =
          List.of(
              Background.start(() -> repeat(rounds, fenceFirst, this::handOff)),
              Background.start(() -> repeat(rounds, applicationFirst, s -> handOff(s, second))),
              Background.start(() -> repeat(rounds, writer, this::changeWorkAndAuthority)));
      int done = 0;
      for (Background<Integer> worker : workers) {
        done += worker.result();
      }
      assertThat(done).isEqualTo(ROUNDS);
    }
  }

  private interface Round {
    void run(CallerSession session) throws Exception;
  }

  private static int repeat(AtomicInteger rounds, CallerSession session, Round round)
      throws Exception {
    detectDeadlocksFirst(session);
    int completed = 0;
    for (; rounds.getAndIncrement() < ROUNDS; completed++) {
      round.run(session);
      session.commit();
    }
    return completed;
  }

  private boolean handOff(CallerSession session) throws Exception {
    return handOff(session, work);
  }

  /** Acquires the fence's locks, then the callback's. */
  private boolean handOff(CallerSession session, RunningJob job) throws Exception {
    // A fence does not allow concurrent calls, so create a new invocation with its own fence.
    Invocation invocation = Invocations.of(database, job);
    return invocation
        .run(() ->
            invocation
                .fence()
                .execute(
                    session.connection(),
                    (tx, token) -> authorizeAndRecord(tx, "send"),
                    CancellationToken.none()))
        .orElseThrow()
        .handoffPrepared();
  }

  /** Locks the job, as a cancellation would, and then an application row. */
  private void changeWorkAndAuthority(CallerSession session) throws SQLException {
    session.execute("SELECT set_config('durable.scopes', '" + work.scopes() + "', true)");
    session.execute("SELECT 1 FROM durable.work WHERE " + work.key() + " FOR NO KEY UPDATE");
    session.execute("UPDATE app.authority SET allowed = true WHERE operation = 'send'");
  }

  /**
   * Opens a session with a long deadlock timeout, so that PostgreSQL aborts the other session in a
   * deadlock.
   */
  private CallerSession openSession() throws SQLException {
    CallerSession session = CallerSession.open(database.superuser());
    session.execute("SET deadlock_timeout = '1min'; SET ROLE " + DurableDatabase.RUNTIME);
    session.commit();
    return session;
  }

  /**
   * Shortens the session's deadlock timeout, so that PostgreSQL aborts this session in a deadlock.
   */
  private static void detectDeadlocksFirst(CallerSession session) throws SQLException {
    session.execute(
        "RESET ROLE; SET deadlock_timeout = '10ms'; SET ROLE " + DurableDatabase.RUNTIME);
    session.commit();
  }
}
