package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationToken;
import dev.handofffence.fixture.RunningJob;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The runtime role can perform a handoff but cannot bypass the store's access restrictions, even
 * from inside a handoff callback.
 */
class RestrictedRoleTest extends HandoffFixture {

  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE durable.mine (n integer)",
        "ALTER TABLE durable.work DISABLE ROW LEVEL SECURITY",
        "DROP POLICY scope_isolation ON durable.work",
        "DROP FUNCTION durable.reject_change() CASCADE",
        "SET row_security = off; SELECT count(*) FROM durable.work",
        "UPDATE durable.store SET active_epoch = gen_random_uuid()",
        "UPDATE durable.scope SET disabled_at = now()",
        "UPDATE durable.permit SET lease_owner = gen_random_uuid()",
        "DELETE FROM durable.permit",
        "UPDATE durable.work SET payload = NULL",
        "DELETE FROM durable.work_event",
        "TRUNCATE durable.work_event",
        "SET ROLE fence_it_owner",
        "SET SESSION AUTHORIZATION fence_it_owner"
      })
  void privilegedStatementInTheCallback_fails(String sql) {
    assertThatThrownBy(() -> callFence((tx, token) -> run(sql)))
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo(INSUFFICIENT_PRIVILEGE));
  }

  @Test
  void callback_seesAndChangesItsOwnScopeOnly() throws Exception {
    RunningJob otherJob = RunningJob.create(database);
    work.handOff(
        caller.connection(),
        (tx, token) -> {
          assertThat(caller.queryValue("SELECT string_agg(work_id::text, ' ') FROM durable.work"))
              .isEqualTo(work.workId().toString());
          assertThat(changeDispatchOf(work)).isEqualTo(1);
          assertThat(changeDispatchOf(otherJob)).isZero();
          return true;
        },
        CancellationToken.none());
  }

  @Test
  void callback_cannotWriteIntoAnotherScope() {
    assertThatThrownBy(() ->
            callFence((tx, token) ->
                run(
                    "INSERT INTO durable.dispatch (scope_key, work_id, contract_key,"
                        + " due_at) VALUES (7, gen_random_uuid(), 1, now())")))
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo(INSUFFICIENT_PRIVILEGE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"scope", "work", "dispatch", "permit"})
  void outsideOfAHandoff_noRowIsVisible(String table) throws Exception {
    assertThat(caller.queryValue("SELECT count(*) FROM durable." + table)).isEqualTo("0");
  }

  private boolean run(String sql) throws SQLException {
    caller.execute(sql);
    return true;
  }

  private int changeDispatchOf(RunningJob target) throws SQLException {
    try (var statement = caller.connection().createStatement()) {
      return statement.executeUpdate(
          "UPDATE durable.dispatch SET due_at = due_at WHERE " + target.key());
    }
  }
}
