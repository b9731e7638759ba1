package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.HandoffResult;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.ApplicationSchema;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.RunningJob;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * After a crash, PostgreSQL reuses the IDs of transactions that never reached the disk. If an
 * unrelated transaction commits with the transaction ID of a handoff that was lost in the crash,
 * {@code requireCommitted} must still report that the handoff did not commit.
 */
@Tag("slow")
class LostHandoffTest {

  private static final int HANDOFFS = 10;
  private static final int CRASHES = 2;
  private static final int MAX_CRASHES = 20;

  private static PostgresServer server;
  private static DurableDatabase database;

  private record Prepared(RunningJob work, HandoffResult result, String transactionId) {
    void requireCommitted() {
      work.fence().requireCommitted(result);
    }
  }

  @BeforeAll
  static void startServer() {
    server = PostgresServer.startDurable();
    database = DurableDatabase.fresh(server);
    ApplicationSchema.create(database);
  }

  @AfterAll
  static void stopServer() {
    RunningJob.shutDown(database);
    server.close();
  }

  @Test
  void requireCommitted_distinguishesLostFromCommittedHandoffs() throws Exception {
    int reusedIds = 0;
    flushOnlyAtCommit();
    WorkQueue queue = WorkQueue.of(DSL.using(database.runtime(), SQLDialect.POSTGRES));
    List<RunningJob> jobs = new ArrayList<>();
    for (int i = 0; i < 2 * HANDOFFS * CRASHES; i++) {
      jobs.add(RunningJob.create(database, queue));
    }
    List<RunningJob> lostJobs = List.of();
    for (int crash = 0; crash < CRASHES; crash++) {
      List<Prepared> committed = handOff(nextBatch(jobs), true);
      lostJobs = nextBatch(jobs);
      reusedIds += loseHandoffsInACrash(lostJobs);
      assertThat(committed).allSatisfy(Prepared::requireCommitted);
    }
    // No ID is reused if the server happens to write its WAL just before the crash. In that case,
    // crash again. A job whose handoff was lost can hand off again.
    for (int crash = CRASHES; reusedIds == 0 && crash < MAX_CRASHES; crash++) {
      reusedIds += loseHandoffsInACrash(lostJobs);
    }
    assertThat(reusedIds).as("lost transaction IDs reused by unrelated commits").isPositive();
  }

  /**
   * Crashes the server during the jobs' handoffs, and asserts that none is reported as committed.
   * Returns how many of their transaction IDs were reused by unrelated commits.
   */
  private static int loseHandoffsInACrash(List<RunningJob> jobs) throws Exception {
    List<Prepared> lost = handOff(jobs, false);
    server.restart();
    commitUnrelated(4 * HANDOFFS);

    int reusedIds = 0;
    for (Prepared handoff : lost) {
      assertThatThrownBy(handoff::requireCommitted)
          .isInstanceOf(HandoffNotCommittedException.class);
      reusedIds += status(handoff).equals("committed") ? 1 : 0;
    }
    return reusedIds;
  }

  private static List<RunningJob> nextBatch(List<RunningJob> jobs) {
    List<RunningJob> next = jobs.subList(0, HANDOFFS);
    List<RunningJob> batch = List.copyOf(next);
    next.clear();
    return batch;
  }

  /**
   * Raises the WAL writer's delay from 200 ms to 10 seconds, so that open transactions are unlikely
   * to reach the disk before the crash.
   */
  private static void flushOnlyAtCommit() throws SQLException {
    executeUnrelated("ALTER SYSTEM SET wal_writer_delay = '10s'", 1);
    executeUnrelated("SELECT pg_reload_conf()", 1);
  }

  /** Runs one handoff per job. If {@code commits} is false, the transactions are left open. */
  private static List<Prepared> handOff(List<RunningJob> jobs, boolean commits) throws Exception {
    List<Prepared> handoffs = new ArrayList<>();
    for (RunningJob work : jobs) {
      CallerSession caller = CallerSession.open(database);
      HandoffResult result =
          work.handOff(
                  caller.connection(),
                  (tx, token) -> ApplicationSchema.record(tx, work.scopeId()),
                  CancellationToken.none())
              .orElseThrow();
      handoffs.add(new Prepared(work, result, caller.queryValue("SELECT pg_current_xact_id()")));
      if (commits) {
        caller.commit();
        caller.close();
      }
    }
    return handoffs;
  }

  private static void commitUnrelated(int transactions) throws SQLException {
    executeUnrelated("INSERT INTO app.marker VALUES ('unrelated')", transactions);
  }

  private static void executeUnrelated(String sql, int times) throws SQLException {
    try (Connection unrelated = database.superuser().getConnection();
        var statement = unrelated.createStatement()) {
      for (int i = 0; i < times; i++) {
        statement.execute(sql);
      }
    }
  }

  private static String status(Prepared handoff) throws SQLException {
    try (CallerSession unrelated = CallerSession.open(database.superuser())) {
      return unrelated.queryValue("SELECT pg_xact_status('" + handoff.transactionId() + "'::xid8)");
    }
  }
}
