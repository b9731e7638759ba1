package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffCleanupException;
import dev.handofffence.HandoffViolationException;
import dev.handofffence.fixture.ApplicationSchema;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.TestRole;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import org.jooq.Configuration;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jooq.impl.DefaultConfiguration;
import org.jooq.impl.DefaultConnectionProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests handoff callbacks that break the rules in section 8 of docs/internals/protocol.md. The
 * fence must detect each violation and must not prepare the handoff.
 *
 * <p>Several tests tamper with the fence's two savepoints. The outer one, {@code durable_op},
 * covers the whole fence call. The inner one, {@code durable_cb}, covers the callback.
 */
class CallbackViolationTest extends HandoffFixture {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "SET LOCAL durable.scopes = '{7}'       | durable.scopes",
        "SET durable.scopes = '{7}'             | durable.scopes",
        "RESET durable.scopes                     | durable.scopes",
        "SET TRANSACTION READ ONLY                  | access mode",
        "ROLLBACK TO SAVEPOINT durable_cb           | savepoint",
      })
  void callbackThatChangesTheSession_isAViolationAndEverythingIsRestored(
      String sql, String expectedMessage) throws Exception {

    assertThatThrownBy(() -> callFence((tx, token) -> record(tx, "violation") && run(tx, sql)))
        .isInstanceOf(HandoffViolationException.class)
        .hasMessageContaining(expectedMessage);
    assertAllLocked();
    assertSavepointsReleased();
    assertThat(caller.scopes()).isEmpty();
    caller.commit();
    assertThat(application.isRecorded("violation")).isFalse();
    assertThat(caller.scopes()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"SET LOCAL ROLE, true", "SET LOCAL ROLE, false", "SET ROLE, true", "SET ROLE, false"})
  void callbackThatChangesTheRole_isAViolationAndTheRoleIsRestored(String sql, boolean mayRead)
      throws Exception {
    try (TestRole other = TestRole.create(database, "")) {
      database.execute("GRANT %s TO %s".formatted(other.name(), DurableDatabase.RUNTIME));
      if (mayRead) {
        database.execute(
            "GRANT USAGE ON SCHEMA durable TO %1$s; GRANT SELECT ON durable.work, durable.dispatch TO %1$s"
                .formatted(other.name()));
      }
      assertThatThrownBy(() ->
              callFence((tx, token) -> record(tx, "role") && run(tx, sql + " " + other.name())))
          .isInstanceOf(HandoffViolationException.class)
          .hasMessageContaining("role");
      assertThat(caller.queryValue("SELECT current_user")).isEqualTo(DurableDatabase.RUNTIME);
      caller.commit();
      assertThat(caller.queryValue("SELECT current_user")).isEqualTo(DurableDatabase.RUNTIME);
      caller.commit();
    }
    assertThat(application.isRecorded("role")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RELEASE SAVEPOINT durable_cb",
        "RELEASE SAVEPOINT durable_op",
        "ROLLBACK TO SAVEPOINT durable_op",
        "ROLLBACK TO SAVEPOINT callers",
        "COMMIT",
        "COMMIT; BEGIN",
        "COMMIT AND CHAIN",
        "COMMIT; BEGIN; SAVEPOINT durable_op; SAVEPOINT durable_cb",
        "ROLLBACK",
        "ROLLBACK; BEGIN"
      })
  void callbackThatEndsASavepointOrTheTransaction_neverSucceeds(String sql) throws Exception {
    caller.execute("SAVEPOINT callers");

    assertThatThrownBy(() -> callFence((tx, token) -> run(tx, sql)))
        .isInstanceOf(HandoffCleanupException.class)
        .hasMessageContaining("Roll back");
  }

  @Test
  void callbackThatCommitsAndForgesTheFenceState_neverSucceeds() throws Exception {
    String forgery =
        "COMMIT; BEGIN; SAVEPOINT durable_op; SAVEPOINT durable_cb;"
            + " SET LOCAL durable.handoff = 'callback'; SET LOCAL durable.scopes = '"
            + work.scopes()
            + "'";

    assertThatThrownBy(() -> callFence((tx, token) -> run(tx, forgery)))
        .isInstanceOf(HandoffCleanupException.class)
        .hasMessageContaining("ended the transaction");
  }

  @Test
  void callbackThatForgesTheFenceStateWithoutItsLocks_neverSucceeds() throws Exception {
    String forgery =
        "ROLLBACK TO SAVEPOINT durable_op; SAVEPOINT durable_op; SAVEPOINT durable_cb;"
            + " SET LOCAL durable.handoff = 'callback'; SET LOCAL durable.scopes = '"
            + work.scopes()
            + "'";

    assertThatThrownBy(() -> callFence((tx, token) -> run(tx, forgery)))
        .isInstanceOf(HandoffViolationException.class)
        .hasMessageContaining("savepoint");
    assertThat(caller.scopes()).isEmpty();
  }

  @Test
  void callbackThatCommits_neverSucceeds() throws Exception {
    assertThatThrownBy(() -> callFence((tx, token) -> runAndApprove(tx::commit)))
        .isInstanceOf(HandoffCleanupException.class);
  }

  @Test
  void callbackThatRollsBack_neverSucceeds() throws Exception {
    assertThatThrownBy(() -> callFence((tx, token) -> runAndApprove(tx::rollback)))
        .isInstanceOf(HandoffCleanupException.class);
  }

  @Test
  void callbackThatTurnsAutocommitOn_neverSucceeds() throws Exception {
    assertThatThrownBy(() -> callFence((tx, token) -> runAndApprove(() -> tx.setAutoCommit(true))))
        .isInstanceOf(HandoffCleanupException.class);
  }

  @Test
  void callbackThatClosesTheConnection_neverSucceeds() throws Exception {
    assertThatThrownBy(() -> callFence((tx, token) -> runAndApprove(tx::close)))
        .isInstanceOf(HandoffCleanupException.class);
  }

  /**
   * A denial must roll back the callback's writes. Here the callback writes a row and then replaces
   * {@code durable_cb} with a new savepoint of the same name. A rollback to the new savepoint
   * cannot undo the write, so the fence must throw.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "RELEASE SAVEPOINT durable_cb; SAVEPOINT durable_cb",
        "RELEASE SAVEPOINT durable_op; SAVEPOINT durable_op; SAVEPOINT durable_cb"
      })
  void callbackThatReplacesASavepoint_isDetectedOnDenial(String sql) {
    assertThatThrownBy(() -> callFence((tx, token) -> record(tx, "replaced") && !run(tx, sql)))
        .isInstanceOf(HandoffCleanupException.class)
        .hasMessageContaining("Roll back");
  }

  /** Nothing is persisted even if the caller wrongly commits. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "RELEASE SAVEPOINT durable_cb; SAVEPOINT durable_cb",
        "RELEASE SAVEPOINT durable_op; SAVEPOINT durable_op; SAVEPOINT durable_cb"
      })
  void callbackThatReplacesASavepointAndThrows_leavesNothingToCommit(String sql) throws Exception {
    IOException thrown = new IOException("denied");

    assertThatThrownBy(() ->
            callFence((tx, token) -> {
              record(tx, sql);
              run(tx, sql);
              throw thrown;
            }))
        .isSameAs(thrown)
        .satisfies(CallbackViolationTest::assertCleanupSuppressed);
    commitAborted();
    assertThat(application.isRecorded(sql)).isFalse();
  }

  /**
   * The callback creates a savepoint with the same name as the fence's outer savepoint. A rollback
   * to that name would reach only the newer savepoint, and leave the callback's writes in place.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SAVEPOINT durable_op",
        "RELEASE SAVEPOINT durable_op; SAVEPOINT durable_op",
        "COMMIT; BEGIN; SAVEPOINT durable_op"
      })
  void callbackThatShadowsTheOuterSavepoint_isDetectedWhenTheTokenIsCanceled(String sql) {
    CancellationSource source = new CancellationSource();

    assertThatThrownBy(() ->
            callFence(
                (tx, token) -> {
                  record(tx, "hidden " + sql);
                  run(tx, sql);
                  source.cancel();
                  return true;
                },
                source.token()))
        .isInstanceOf(HandoffCleanupException.class)
        .satisfies(e ->
            assertThat(e.getSuppressed()).hasAtLeastOneElementOfType(CancellationException.class));
    assertAborted();
  }

  @Test
  void callbackThatShadowsTheOuterSavepointAndThrowsCancellation_leavesNothingToCommit()
      throws Exception {
    try (CancellationSource source = new CancellationSource()) {
      assertThatThrownBy(() ->
              callFence(
                  (tx, token) -> {
                    record(tx, "shadowed");
                    run(tx, "SAVEPOINT durable_op");
                    source.cancel();
                    throw new IOException("canceled");
                  },
                  source.token()))
          .isInstanceOf(HandoffCleanupException.class);
    }
    commitAborted();
    assertThat(application.isRecorded("shadowed")).isFalse();
  }

  @Test
  void callbackThatChangesTheRoleAndShadowsASavepoint_leavesNothingToCommit() throws Exception {
    try (TestRole other = TestRole.create(database, "")) {
      database.execute("GRANT %s TO %s".formatted(other.name(), DurableDatabase.RUNTIME));
      String sql = "SAVEPOINT durable_cb; SET LOCAL ROLE " + other.name();
      assertThatThrownBy(
              () -> callFence((tx, token) -> record(tx, "role and savepoint") && run(tx, sql)))
          .isInstanceOf(HandoffCleanupException.class);
      commitAborted();
    }
    assertThat(application.isRecorded("role and savepoint")).isFalse();
  }

  @Test
  void callbackThatReplacesTheConnection_neverSucceeds() throws Exception {
    Configuration configuration =
        new DefaultConfiguration()
            .set(SQLDialect.POSTGRES)
            .set(new DefaultConnectionProvider(caller.connection()));
    try (CallerSession other = CallerSession.open(database)) {
      assertThatThrownBy(() ->
              work.run(fence ->
                  fence.execute(
                      configuration,
                      (c, token) -> {
                        c.set(new DefaultConnectionProvider(other.connection()));
                        return ApplicationSchema.record(c, "exchanged");
                      },
                      CancellationToken.none())))
          .isInstanceOf(HandoffCleanupException.class)
          .hasMessageContaining("replaced the connection");
    }
  }

  /**
   * jOOQ nests a transaction only inside one that jOOQ began. Here the caller began the outer
   * transaction through JDBC, so {@code dsl.transaction(...)} commits that transaction instead of
   * creating a savepoint.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void jooqTransactionInTheCallback_isReportedWhenItHasCommitted(boolean returnValue) {
    Configuration configuration =
        DSL.using(caller.connection(), SQLDialect.POSTGRES).configuration();

    assertThatThrownBy(() ->
            work.run(fence ->
                fence.execute(
                    configuration,
                    (c, token) -> {
                      c.dsl().transaction(inner -> inner.dsl().execute("SELECT 1"));
                      return returnValue;
                    },
                    CancellationToken.none())))
        .isInstanceOf(HandoffCleanupException.class)
        .hasMessageContaining("dsl.transaction(...)");
  }

  @Test
  void jooqTransactionInTheCallback_isReportedAsSuppressedException() {
    Configuration configuration =
        DSL.using(caller.connection(), SQLDialect.POSTGRES).configuration();

    assertThatThrownBy(() ->
            work.run(fence ->
                fence.execute(
                    configuration,
                    (c, token) -> {
                      c.dsl().transaction(inner -> inner.dsl().execute("SELECT 1"));
                      throw new IOException("after the commit");
                    },
                    CancellationToken.none())))
        .isInstanceOf(IOException.class)
        .satisfies(
            e -> assertThat(e.getSuppressed()[0]).hasMessageContaining("dsl.transaction(...)"));
  }

  @Test
  void callbackThatCommitsAndThrows_rethrowsWithSuppressedCleanupFailure() throws Exception {
    IOException thrown = new IOException("after commit");

    assertThatThrownBy(() ->
            callFence((tx, token) -> {
              tx.commit();
              throw thrown;
            }))
        .isSameAs(thrown)
        .satisfies(CallbackViolationTest::assertCleanupSuppressed);
  }

  @Test
  void callbackThatCommitsAndForgesTheSavepoints_isNotReportedAsRolledBack() {
    assertThatThrownBy(() ->
            callFence((tx, token) -> {
              caller.execute("COMMIT AND CHAIN; SAVEPOINT durable_op; SAVEPOINT durable_cb");
              throw new IOException("after commit");
            }))
        .satisfies(CallbackViolationTest::assertCleanupSuppressed);
  }

  private static void assertCleanupSuppressed(Throwable thrown) {
    assertThat(thrown.getSuppressed()).singleElement().isInstanceOf(HandoffCleanupException.class);
  }

  /**
   * Asserts that the caller's transaction is aborted, and then tries to commit it. PostgreSQL turns
   * such a commit into a rollback.
   */
  private void commitAborted() {
    assertAborted();
    Throwable failure = catchThrowable(caller::commit);
    assertThat(failure == null || failure instanceof SQLException).isTrue();
  }

  private void assertAborted() {
    assertThatThrownBy(() -> caller.execute("SELECT 1"))
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("25P02"));
  }

  private static boolean run(Connection transaction, String sql) throws SQLException {
    try (var statement = transaction.createStatement()) {
      statement.execute(sql);
      return true;
    }
  }

  @FunctionalInterface
  private interface SqlAction {
    void run() throws SQLException;
  }

  private static boolean runAndApprove(SqlAction action) throws SQLException {
    action.run();
    return true;
  }
}
