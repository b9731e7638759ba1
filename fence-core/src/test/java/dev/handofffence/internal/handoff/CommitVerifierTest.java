package dev.handofffence.internal.handoff;

import static dev.handofffence.fixture.EnqueueFixture.assertRejected;
import static dev.handofffence.internal.Internals.identityOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.TransactionOutcome;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.GatedConnections;
import dev.handofffence.fixture.InterceptedConnections;
import dev.handofffence.fixture.RowLocks;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.Internals;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests each condition of the two queries that can precede a send: the verification of the commit,
 * and the recheck after a delay. In a whole attempt, each of them hides a gap in the other.
 */
class CommitVerifierTest {

  /** The ID of the record that {@link Store#recordHandoff} inserts. */
  private static final long RECORDED = 0;

  @AutoClose private static final Store STORE = new Store();

  @AutoClose
  private final InterceptedConnections connections = new InterceptedConnections(STORE.runtime());

  private final CommitVerifier verifier = new CommitVerifier(connections, identityOf(STORE));
  private final String scope = Store.newScope();
  private final UUID work =
      STORE.write(scope, Store.testContract(ProviderSafety.MANUAL_RESOLUTION));
  private final Claim claim = Internals.claim(STORE, scope, work, UUID.randomUUID());
  private final long committedTransaction =
      Long.parseLong(STORE.database.queryValue("SELECT pg_current_xact_id()"));

  @ParameterizedTest
  @ValueSource(strings = {"no_effect", "unknown", "applied"})
  void settledPermit_verifiesNothing(String state) {
    STORE.change("permit", work, "state = '" + state + "'");
    TransactionOutcome outcome = verify(RECORDED);
    STORE.change("permit", work, "state = 'admitted'");

    assertThat(outcome).isEqualTo(TransactionOutcome.UNKNOWN);
  }

  @Test
  void recordOfAnotherCall_authorizesNothing() throws SQLException {
    assertThat(verify(RECORDED)).isEqualTo(TransactionOutcome.COMMITTED);
    assertThat(recheck(RECORDED)).isEmpty();

    assertThat(verify(RECORDED + 1)).isEqualTo(TransactionOutcome.ABORTED);
    assertThat(recheck(RECORDED + 1)).contains(Problem.HANDOFF_NOT_COMMITTED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lease_generation = 0", "work_id = gen_random_uuid()"})
  void recordOfAnotherClaim_doesNotCount(String change) {
    STORE.change("handoff", work, change);

    assertThat(verifier.mayHaveCommitted(claim)).isFalse();
  }

  @Test
  void permitOfAnEarlierClaim_isIgnored() throws SQLException {
    STORE.change("permit", work, "state = 'no_effect'");
    STORE.change("dispatch", work, "state = 'ready'");
    Claim next = Internals.claim(STORE, scope, work, UUID.randomUUID());

    assertThatCode(() -> verifier.requireCommitted(next, decision(RECORDED)))
        .doesNotThrowAnyException();
  }

  @Test
  void recordInAnotherEpoch_verifiesNothing() {
    var earlier =
        new CommitVerifier(connections, new StoreIdentity(STORE.storeId(), UUID.randomUUID()));

    assertRejected(
        Problem.EPOCH_MISMATCH, () -> earlier.requireCommitted(claim, decision(RECORDED)));
  }

  @Test
  void commitBetweenTheTwoQueries_isNotReportedAsAborted() {
    connections.before("pg_xact_status", () -> STORE.change("handoff", work, "handoff_id = 1"));

    assertThat(verify(1)).isEqualTo(TransactionOutcome.COMMITTED);
  }

  @Test
  void outage_doesNotProveThatTheRecordIsMissing() {
    var unreachable = new GatedConnections(STORE.runtime(), thread -> true);
    unreachable.refuseWith(new SQLException("unreachable", "08001"));

    assertThat(new CommitVerifier(unreachable, identityOf(STORE)).mayHaveCommitted(claim)).isTrue();
  }

  /** A commit waits for the standby only if it is synchronous and has written something. */
  @Test
  void withAStandby_theVerificationLocksARowAndCommitsSynchronously() throws SQLException {
    connections.replace(
        "\"pg_catalog\".\"current_setting\"('synchronous_standby_names')",
        "nullif(pg_catalog.current_setting('synchronous_commit'), 'off')");
    String lastLock = "SELECT xmax FROM durable.work WHERE work_id = '" + work + "'";
    String before = STORE.database.queryValue(lastLock);

    try (CallerSession session = CallerSession.open(connections)) {
      session.execute("SET LOCAL synchronous_commit = off");
      TransactionOutcomeSql.verify(session.connection(), identityOf(STORE), claim, RECORDED);
    }

    assertThat(STORE.database.queryValue(lastLock)).isNotEqualTo(before);
  }

  @Test
  void recheck_holdsTheEpochLock_andTrustsNoReadOnlyServer() throws SQLException {
    try (CallerSession standby = CallerSession.open(connections)) {
      standby.execute("SET TRANSACTION READ ONLY");

      assertThat(recheck(standby.connection(), RECORDED)).contains(Problem.STORE_MISMATCH);
      assertThat(new RowLocks(STORE.database).epochIsLocked()).isTrue();
    }
  }

  @Test
  void recheck_refusesIfTheScopeIsMissing() throws SQLException {
    STORE.database.executeWithoutTriggers(
        "DELETE FROM durable.scope WHERE scope_id = '" + scope + "'");

    assertThat(recheck(RECORDED)).contains(Problem.SCOPE_NOT_FOUND);
  }

  private HandoffDecision decision(long handoffId) {
    return new HandoffDecision(true, handoffId, committedTransaction, false);
  }

  private TransactionOutcome verify(long handoffId) {
    try {
      verifier.requireCommitted(claim, decision(handoffId));
      return TransactionOutcome.COMMITTED;
    } catch (HandoffNotCommittedException e) {
      return e.outcome();
    }
  }

  private Optional<Problem> recheck(long handoffId) throws SQLException {
    try (Connection connection = connections.getConnection()) {
      return recheck(connection, handoffId);
    }
  }

  private Optional<Problem> recheck(Connection connection, long handoffId) throws SQLException {
    var job = List.of(new RecheckSql.Prepared(claim, handoffId));
    return Optional.ofNullable(RecheckSql.refusals(connection, identityOf(STORE), job).get(claim));
  }
}
