package dev.handofffence.internal.operations.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.ScopedRows;
import dev.handofffence.fixture.SqlProbe;
import dev.handofffence.internal.store.ScopeKey;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the triggers that guard scopes and the epoch. An update of {@code durable.scope} must
 * acquire the scope lock exclusively, and an update of {@code durable.store} must do the same with
 * the epoch lock. This applies even to updates in plain SQL.
 */
class ScopeAndEpochLockTest {

  private static final String SET_SCOPE =
      "SELECT set_config('durable.scopes', format('{%s}', durable.scope_key('mine')), true)";
  private static final String DISABLE_SCOPE =
      "UPDATE durable.scope SET disabled_at = now(), disabled_by = 'olga', disable_reason = 'left'";
  private static final String LOCK_NOT_AVAILABLE = "55P03";
  private static final String OBJECT_NOT_IN_PREREQUISITE_STATE = "55000";
  private static final String SCOPE_KEY = "durable.scope_key('mine')";
  private static final String EPOCH_KEY = "durable.epoch_lock_key()";

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  @BeforeEach
  void insertRows() {
    ScopedRows.insert(database, "mine");
  }

  @Test
  void scopeChange_holdsTheScopeLockExclusively() throws SQLException {
    try (Connection operator = database.operator().getConnection()) {
      operator.setAutoCommit(false);
      run(operator, SET_SCOPE);
      run(operator, DISABLE_SCOPE);

      assertThat(heldLockModes()).isEqualTo("ExclusiveLock");
      assertThat(sharedLockIsFree(SCOPE_KEY)).isFalse();
      operator.rollback();
    }
    assertThat(sharedLockIsFree(SCOPE_KEY)).isTrue();
  }

  @Test
  void scopeChange_timesOutWhileTheScopeIsInUse() throws SQLException {
    try (Connection runtime = database.runtime().getConnection()) {
      runtime.setAutoCommit(false);
      run(runtime, "SELECT pg_advisory_xact_lock_shared(" + SCOPE_KEY + ")");

      assertThat(SqlProbe.of(database.operator(), SET_SCOPE, DISABLE_SCOPE))
          .isEqualTo(LOCK_NOT_AVAILABLE);
      runtime.rollback();
    }
  }

  @Test
  void manualStoreUpdate_acquiresTheExclusiveEpochLock() throws SQLException {
    try (Connection runtime = database.runtime().getConnection()) {
      runtime.setAutoCommit(false);
      run(runtime, "SELECT pg_advisory_xact_lock_shared(" + EPOCH_KEY + ")");

      assertThat(
              SqlProbe.of(
                  database.superuser(),
                  "UPDATE durable.store SET active_epoch = gen_random_uuid()"))
          .isEqualTo(LOCK_NOT_AVAILABLE);
      runtime.rollback();
    }
    try (Connection owner = database.owner().getConnection()) {
      owner.setAutoCommit(false);
      run(owner, "UPDATE durable.store SET active_epoch = active_epoch");

      assertThat(sharedLockIsFree(EPOCH_KEY)).isFalse();
      owner.rollback();
    }
  }

  @Test
  void disablingAScope_isPermanent() {
    assertThat(SqlProbe.of(database.operator(), SET_SCOPE, DISABLE_SCOPE)).isEqualTo(SqlProbe.OK);
    assertThat(SqlProbe.of(database.operator(), SET_SCOPE, DISABLE_SCOPE, DISABLE_SCOPE))
        .isEqualTo(OBJECT_NOT_IN_PREREQUISITE_STATE);
    assertThat(
            SqlProbe.of(
                database.superuser(), DISABLE_SCOPE, "UPDATE durable.scope SET disabled_at = NULL"))
        .isEqualTo(OBJECT_NOT_IN_PREREQUISITE_STATE);
    assertThat(SqlProbe.of(database.superuser(), "DELETE FROM durable.scope"))
        .isEqualTo(OBJECT_NOT_IN_PREREQUISITE_STATE);
  }

  @Test
  void scopeKey_isTheSameInJava() {
    assertThat(database.queryValue("SELECT durable.scope_key('mine')"))
        .isEqualTo(Long.toString(ScopeKey.of("mine")));
  }

  private String heldLockModes() {
    return database.queryValue(
        """
        SELECT string_agg(mode, ' ') FROM pg_locks
        WHERE locktype = 'advisory' AND granted
          AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        """);
  }

  private boolean sharedLockIsFree(String key) {
    return database.queryValue("SELECT pg_try_advisory_xact_lock_shared(" + key + ")").equals("t");
  }

  private static void run(Connection connection, String sql) throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
