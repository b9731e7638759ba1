package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.record;
import static dev.handofffence.testing.WirePoint.after;
import static dev.handofffence.testing.WirePoint.before;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.HandoffResult;
import dev.handofffence.TransactionOutcome;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WireProxy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests handoffs whose connection is lost during COMMIT. The application must not call the
 * provider. Each handoff callback writes a ledger row, and {@code HandoffFence.requireCommitted}
 * must report a commit only if that row was stored.
 */
class CommitOutcomeUnknownTest extends HandoffFixture {

  private final List<String> sent = new ArrayList<>();

  private WireProxy proxy;
  private final List<HandoffResult> handoffs = new CopyOnWriteArrayList<>();

  @BeforeEach
  void callThroughAProxy() throws SQLException {
    sent.clear();
    handoffs.clear();
    proxy = database.proxy();
    useProxy(proxy);
  }

  @AfterEach
  void closeProxy() {
    proxy.close();
  }

  @Test
  void acknowledgedCommit_allowsTheSend() throws Exception {
    send("acknowledged");
    assertThat(sent).containsExactly("acknowledged");
  }

  @Test
  void connectionLostBeforeTheCommit_abortsTheHandoffAndSendsNothing() {
    proxy.cut(before("COMMIT"));
    assertThatThrownBy(() -> send("cut before")).isInstanceOf(SQLException.class);

    await()
        .atMost(Duration.ofMinutes(5))
        .until(() -> outcomeOf(handoffs.get(0)) == TransactionOutcome.ABORTED);
    assertThat(sent).isEmpty();
    assertThat(application.isRecorded("cut before")).isFalse();
  }

  @Test
  void connectionLostAfterTheCommit_keepsTheHandoffButSendsNothing() {
    proxy.cut(after("COMMIT"));
    assertThatThrownBy(() -> send("cut after")).isInstanceOf(SQLException.class);

    assertThat(outcomeOf(handoffs.get(0))).isEqualTo(TransactionOutcome.COMMITTED);
    assertThat(sent).isEmpty();
    assertThat(application.isRecorded("cut after")).isTrue();
  }

  /**
   * The server can finish a commit after the connection is lost. A missing ledger row therefore
   * does not prove that the handoff was rolled back.
   */
  @Test
  void connectionLostDuringTheCommit_reportsInProgressUntilTheCommitEnds() throws Exception {
    commitsWaitForAnAdvisoryLock();
    int backend = caller.backend();
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.execute("SELECT pg_advisory_xact_lock(4711)");
      var call = Background.start(() -> send("committing"));
      competitor.awaitBlocked(backend);
      caller.connection().abort(Runnable::run);
      assertThatThrownBy(call::result).isInstanceOf(SQLException.class);

      assertThat(application.isRecorded("committing")).isFalse();
      assertThatThrownBy(() -> work.fence().requireCommitted(handoffs.get(0)))
          .isInstanceOfSatisfying(
              HandoffNotCommittedException.class,
              e -> assertThat(e.outcome()).isEqualTo(TransactionOutcome.IN_PROGRESS));
      competitor.commit();
      await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> outcomeOf(handoffs.get(0)) == TransactionOutcome.COMMITTED);
    }
    assertThat(application.isRecorded("committing")).isTrue();
    assertThat(sent).isEmpty();
  }

  /** {@code requireCommitted} throws as long as the COMMIT has not reached the server. */
  @Test
  void commitInTransit_isInProgress() throws Exception {
    try (WireFault commit = proxy.hold(before("COMMIT"))) {
      var call = Background.start(() -> send("in transit"));
      commit.awaitReached();
      assertThat(outcomeOf(handoffs.get(0))).isEqualTo(TransactionOutcome.IN_PROGRESS);
      assertThat(sent).isEmpty();
      commit.release();
      call.result();
    }
    assertThat(sent).containsExactly("in transit");
  }

  /** Hands off, commits, verifies the commit and calls the provider. */
  private boolean send(String operation) throws Exception {
    handoffs.add(callFence((tx, token) -> record(tx, operation)).orElseThrow());
    caller.commit();
    work.fence().requireCommitted(handoffs.get(0));
    return sent.add(operation);
  }

  /**
   * Installs a deferred trigger for the ledger row named "committing". The trigger blocks the
   * commit as long as another transaction holds advisory lock 4711. The number is arbitrary.
   */
  private void commitsWaitForAnAdvisoryLock() {
    database.execute(
        """
        CREATE FUNCTION app.wait() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
          PERFORM pg_advisory_xact_lock(4711);
          RETURN NULL;
        END $$;
        CREATE CONSTRAINT TRIGGER wait AFTER INSERT ON app.ledger
            DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.operation = 'committing')
            EXECUTE FUNCTION app.wait()
        """);
  }
}
