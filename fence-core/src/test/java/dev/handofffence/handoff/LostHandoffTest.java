package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.fixture.ApplicationSchema;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.PermittedWork;
import dev.handofffence.internal.handoff.StoreTransactionOutcomes;
import dev.handofffence.internal.handoff.TransactionOutcomes;
import dev.handofffence.internal.store.TransactionId;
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
  private static TransactionOutcomes outcomes;

  @BeforeAll
  static void startServer() {
    server = PostgresServer.startDurable();
    database = DurableDatabase.create(server);
    ApplicationSchema.create(database);
    outcomes = new StoreTransactionOutcomes(database.runtime(), database.store());
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @Test
  void lostHandoff_isNeverCommitted_andACommittedOneAlwaysIs() throws Exception {
    int takenOver = 0;
    flushOnlyAtCommit();
    List<PermittedWork> works = new ArrayList<>();
    for (int i = 0; i < 2 * HANDOFFS * CRASHES; i++) {
      works.add(PermittedWork.create(database));
    }
    for (int crash = 0; crash < CRASHES; crash++) {
      List<TransactionId> committed = handOff(take(works), true);
      List<TransactionId> lost = handOff(take(works), false);
      server.restart();
      commitAsStrangers(4 * HANDOFFS);

      assertThat(committed).allSatisfy(outcomes::requireCommitted);
      for (TransactionId id : lost) {
        assertThatThrownBy(() -> outcomes.requireCommitted(id))
            .isInstanceOf(HandoffNotCommittedException.class);
        takenOver += status(id).equals("committed") ? 1 : 0;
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
  private static List<TransactionId> handOff(List<PermittedWork> works, boolean commits)
      throws Exception {
    List<TransactionId> ids = new ArrayList<>();
    for (PermittedWork work : works) {
      CallerSession caller = CallerSession.open(database);
      ids.add(
          HandoffFixture.transactionOf(
              work.handOff(
                  caller.connection(),
                  (tx, token) -> ApplicationSchema.record(tx, work.scopeId()),
                  CancellationToken.none())));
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

  private static String status(TransactionId id) throws SQLException {
    try (CallerSession stranger = CallerSession.open(database.superuser())) {
      return stranger.queryValue("SELECT pg_xact_status('" + id.value() + "'::xid8)");
    }
  }
}
