package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.TestRole;
import dev.handofffence.store.WorkStore.Diagnosis;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that {@link WorkStore#diagnose} reports unsafe roles and settings. Roles are shared by all
 * databases on the server, so each test alters only a role that it has created.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DiagnoseTest {
  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final WorkStore store = WorkStore.of(database.owner());

  @Test
  void deployedRoles_haveExactlyTheRequiredPrivileges() {
    try (TestRole viewer = TestRole.create(database, "")) {
      store.roles(DurableDatabase.ROLES.viewer(viewer.name())).deploy();

      assertThat(messages("Role ")).isEmpty();
    }
  }

  @Test
  void citusWithoutTransactionRecovery_isReported() {
    assertThat(messages("Citus")).isEmpty();

    database.execute("ALTER DATABASE " + database.name() + " SET citus.recover_2pc_interval = -1");

    assertThat(messages("Citus")).singleElement().asString().contains("prepared transactions");
  }

  @Test
  void transactionOfAnotherRole_isReportedOrSaidToBeHidden() throws SQLException {
    try (TestRole role = newRuntimeRole();
        Connection other = database.operator().getConnection()) {
      other.setAutoCommit(false);
      DSL.using(other).execute("SELECT 1");
      WorkStore restricted = WorkStore.of(role.connections());

      assertThat(store.diagnose(Duration.ZERO))
          .filteredOn(diagnosis -> diagnosis.fix().contains("pg_read_all_stats"))
          .singleElement()
          .matches(note -> !note.isProblem() && note.message().contains(DurableDatabase.OPERATOR));

      database.execute("GRANT pg_read_all_stats TO " + role.name() + " WITH INHERIT TRUE");
      assertThat(restricted.diagnose(Duration.ZERO).toString())
          .contains("of " + DurableDatabase.OPERATOR + " has been open")
          .doesNotContain("cannot see");
    }
  }

  @Test
  void skippedChecks_areNotedOnce() {
    assertThat(messages("Some checks")).isEmpty();
    try (TestRole role = newRuntimeRole()) {
      assertThat(WorkStore.of(role.connections()).diagnose(Duration.ofHours(1)))
          .filteredOn(diagnosis -> diagnosis.message().startsWith("Some checks were skipped"))
          .singleElement()
          .matches(note -> !note.isProblem());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ALTER ROLE %s BYPASSRLS                              | has privileged attributes: BYPASSRLS.
          ALTER ROLE %s CREATEROLE                             | has privileged attributes: CREATEROLE.
          ALTER ROLE %s CREATEDB                               | has privileged attributes: CREATEDB.
          GRANT fence_it_owner TO %s                           | is a member of fence_it_owner.
          GRANT pg_read_all_data TO %s                         | is a member of pg_read_all_data.
          GRANT CREATE ON SCHEMA durable TO %s                 | does not need: CREATE on schema durable.
          GRANT DELETE ON durable.work_event TO %s             | does not need: DELETE on work_event.
          GRANT SELECT (actor, reason) ON durable.pause TO %s  | does not need: SELECT on pause (actor, reason).
          GRANT UPDATE (payload) ON durable.work TO %s         | does not need: UPDATE on work (payload).
          GRANT EXECUTE ON FUNCTION durable.lock_holders TO %s | does not need: EXECUTE on lock_holders.
          GRANT TRUNCATE ON durable.dispatch TO PUBLIC         | does not need: TRUNCATE on dispatch.
          REVOKE EXECUTE ON FUNCTION durable.scope_key FROM %s | lacks runtime privileges: EXECUTE on scope_key.
          """)
  @Tag("slow")
  void alteredRole_isReported(String change, String expected) {
    try (TestRole role = newRuntimeRole()) {
      database.execute(change.formatted(role.name()));

      assertThat(messages("Role " + role.name())).singleElement().asString().endsWith(expected);
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "ALTER ROLE %s SUPERUSER, SUPERUSER.",
    "CREATE TABLE durable.extra (); ALTER TABLE durable.extra OWNER TO %s, owns extra."
  })
  void superuserOrObjectOwner_isReported(String change, String expected) {
    try (TestRole role = newRuntimeRole()) {
      database.execute(change.formatted(role.name()));

      assertThat(messages("Role " + role.name())).anyMatch(message -> message.endsWith(expected));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "5s, 30s, 1min, on, ''",
    "0, 30s, 1min, on, lock_timeout.",
    "5s, 0, 1min, on, statement_timeout.",
    "5s, 30s, 0, on, idle_in_transaction_session_timeout.",
    "30s, 30s, 1min, on, lock_timeout.",
    "1min, 30s, 1min, on, lock_timeout.",
    "5s, 30s, 1min, off, synchronous_commit.",
    "0, 0, 0, on, lock_timeout. statement_timeout. idle_in_transaction_session_timeout."
  })
  @Tag("slow")
  void unsafeSessionSettings_areReported(
      String lock, String statement, String idle, String commit, String expected) {
    try (TestRole role = newRuntimeRole()) {
      Map.of(
              "lock_timeout",
              lock,
              "statement_timeout",
              statement,
              "idle_in_transaction_session_timeout",
              idle,
              "synchronous_commit",
              commit)
          .forEach((name, value) ->
              database.execute("ALTER ROLE %s SET %s = '%s'".formatted(role.name(), name, value)));

      assertThat(
              messages("Sessions of " + role.name()).stream()
                  .map(message -> message.replaceFirst(".*: ", ""))
                  .collect(Collectors.joining(" ")))
          .isEqualTo(expected);
    }
  }

  private TestRole newRuntimeRole() {
    TestRole role = TestRole.create(database, "NOINHERIT");
    store
        .roles(DatabaseRoles.of(role.name(), DurableDatabase.DISPATCHER, DurableDatabase.OPERATOR))
        .deploy();
    return role;
  }

  private List<String> messages(String prefix) {
    return store.diagnose(Duration.ofHours(1)).stream()
        .map(Diagnosis::message)
        .filter(message -> message.startsWith(prefix))
        .toList();
  }
}
