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
import dev.handofffence.fixture.PermittedWork;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * The server crashes before it has flushed what a handoff did. After that PostgreSQL gives the ids
 * of the lost transactions to others, which commit: their word does not count for the handoff.
 */
class LostHandoffTest {

  private static final int HANDOFFS = 10;
  private static final int CRASHES = 2;

  private static PostgresServer server;
  private static DurableDatabase database;

  private record Prepared(PermittedWork work, HandoffResult result, String transactionId) {
    void requireCommitted() {
      work.fence().requireCommitted(result);
    }
  }

  @BeforeAll
  static void startServer() {
    server = PostgresServer.startDurable();
    database = DurableDatabase.create(server);
    ApplicationSchema.create(database);
  }

  @AfterAll
  static void stopServer() {
    PermittedWork.shutDown(database);
    server.close();
  }

  @Test
  void lostHandoff_isNeverCommitted_andACommittedOneAlwaysIs() throws Exception {
    int takenOver = 0;
    flushOnlyAtCommit();
    WorkQueue queue = WorkQueue.of(database.runtime());
    List<PermittedWork> works = new ArrayList<>();
    for (int i = 0; i < 2 * HANDOFFS * CRASHES; i++) {
      works.add(PermittedWork.create(database, queue));
    }
    for (int crash = 0; crash < CRASHES; crash++) {
      List<Prepared> committed = handOff(take(works), true);
      List<Prepared> lost = handOff(take(works), false);
      server.restart();
      commitAsStrangers(4 * HANDOFFS);

      assertThat(committed).allSatisfy(Prepared::requireCommitted);
      for (Prepared handoff : lost) {
        assertThatThrownBy(handoff::requireCommitted)
            .isInstanceOf(HandoffNotCommittedException.class);
        takenOver += status(handoff).equals("committed") ? 1 : 0;
      }
    }
    assertThat(takenOver).as("lost ids with which strangers committed").isPositive();
  }

  private static List<PermittedWork> take(List<PermittedWork> works) {
    List<PermittedWork> next = works.subList(0, HANDOFFS);
    List<PermittedWork> taken = List.copyOf(next);
    next.clear();
    return taken;
  }

  /** Otherwise the server writes what is open to its log five times a second. */
  private static void flushOnlyAtCommit() throws SQLException {
    strangers("ALTER SYSTEM SET wal_writer_delay = '10s'", 1);
    strangers("SELECT pg_reload_conf()", 1);
  }

  /** Hands off once for each Work; the transactions that are not committed stay open. */
  private static List<Prepared> handOff(List<PermittedWork> works, boolean commits)
      throws Exception {
    List<Prepared> ids = new ArrayList<>();
    for (PermittedWork work : works) {
      CallerSession caller = CallerSession.open(database);
      HandoffResult result =
          work.handOff(
                  caller.connection(),
                  (tx, token) -> ApplicationSchema.record(tx, work.scopeId()),
                  CancellationToken.none())
              .orElseThrow();
      ids.add(new Prepared(work, result, caller.queryValue("SELECT pg_current_xact_id()")));
      if (commits) {
        caller.commit();
        caller.close();
      }
    }
    return ids;
  }

  private static void commitAsStrangers(int transactions) throws SQLException {
    strangers("INSERT INTO app.marker VALUES ('a stranger')", transactions);
  }

  private static void strangers(String sql, int times) throws SQLException {
    try (Connection stranger = database.superuser().getConnection();
        var statement = stranger.createStatement()) {
      for (int i = 0; i < times; i++) {
        statement.execute(sql);
      }
    }
  }

  private static String status(Prepared handoff) throws SQLException {
    try (CallerSession stranger = CallerSession.open(database.superuser())) {
      return stranger.queryValue("SELECT pg_xact_status('" + handoff.transactionId() + "'::xid8)");
    }
  }
}
