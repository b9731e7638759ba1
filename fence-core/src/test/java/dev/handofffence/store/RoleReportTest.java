package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.TestRole;
import dev.handofffence.internal.admin.RoleNames;
import dev.handofffence.internal.admin.RoleReport;
import dev.handofffence.internal.admin.RoleReport.Finding;
import dev.handofffence.internal.admin.RoleReport.Kind;
import dev.handofffence.internal.admin.ServiceRole;
import dev.handofffence.internal.admin.StoreAdministration;
import dev.handofffence.testing.PostgresServer;
import java.util.Set;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class RoleReportTest {

  private final DurableDatabase database = DurableDatabase.create();

  @AfterEach
  void close() {
    database.close();
  }

  /** Also proves that the grant script and the library agree about what each role needs. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "VIEWER")
  void grantedRole_isRestricted(ServiceRole role) {
    assertRestricted(role, connections(role));
  }

  @Test
  void grantedViewer_isRestricted() {
    try (TestRole viewer = TestRole.create(database, "")) {
      StoreAdministration.of(database.owner())
          .grantRoles(
              new RoleNames(
                      DurableDatabase.OWNER,
                      DurableDatabase.DISPATCHER,
                      DurableDatabase.RUNTIME,
                      DurableDatabase.OPERATOR)
                  .withViewer(viewer.name()));

      assertRestricted(ServiceRole.VIEWER, viewer.connections());
    }
  }

  private static void assertRestricted(ServiceRole role, DataSource credential) {
    RoleReport report = StoreAdministration.checkRole(role, credential);

    assertThat(report.findings()).isEmpty();
    assertThat(report.isRestricted()).isTrue();
  }

  @Test
  void superuser_isReported() {
    assertThat(kinds(database.superuser())).contains(Kind.POWERFUL);
  }

  @Test
  void superuserActingAsTheRuntime_isReported() {
    DataSource acting = PostgresServer.actingAs(DurableDatabase.RUNTIME, database.superuser());

    assertThat(kinds(acting)).containsExactly(Kind.POWERFUL);
  }

  @Test
  void owner_isReported() {
    assertThat(kinds(database.owner()))
        .contains(Kind.POWERFUL, Kind.OWNER, Kind.CREATES_OBJECTS, Kind.EXCESS_GRANT);
  }

  @ParameterizedTest
  @ValueSource(strings = {"BYPASSRLS", "CREATEROLE", "CREATEDB"})
  void powerfulRole_isReportedByAttribute(String attribute) {
    try (TestRole role = TestRole.create(database, "")) {
      grant(role);
      database.execute("ALTER ROLE " + role.name() + " " + attribute);

      assertThat(report(role.connections()).findings())
          .containsExactly(new Finding(Kind.POWERFUL, role.name() + " is " + attribute));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {DurableDatabase.OWNER, "pg_read_all_data"})
  void memberOfAPowerfulRole_isReportedEvenIfItDoesNotInherit(String group) {
    try (TestRole role = TestRole.create(database, "NOINHERIT")) {
      grant(role);
      database.execute("GRANT " + group + " TO " + role.name());

      assertThat(report(role.connections()).findings())
          .containsExactly(new Finding(Kind.MEMBER_OF_POWERFUL_ROLE, group));
    }
  }

  @Test
  void ownerOfAnObject_isReported() {
    try (TestRole role = TestRole.create(database, "")) {
      grant(role);
      database.execute("ALTER FUNCTION durable.epoch_lock_key() OWNER TO " + role.name());

      assertThat(report(role.connections()).findings())
          .containsExactly(new Finding(Kind.OWNER, "epoch_lock_key"));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          GRANT CREATE ON SCHEMA durable TO         | CREATES_OBJECTS | schema durable
          GRANT DELETE ON durable.work_event TO     | EXCESS_GRANT    | DELETE on work_event
          GRANT SELECT ON durable.epoch TO          | EXCESS_GRANT    | SELECT on epoch (activated_at, actor, epoch, epoch_no, previous_epoch, reason)
          GRANT UPDATE (payload) ON durable.work TO | EXCESS_GRANT    | UPDATE on work (payload)
          GRANT EXECUTE ON FUNCTION durable.lock_holders TO | EXCESS_GRANT | EXECUTE on lock_holders
          GRANT TRUNCATE ON durable.dispatch TO PUBLIC, | EXCESS_GRANT | TRUNCATE on dispatch
          REVOKE UPDATE (code, final_state) ON durable.work FROM | LACKS_GRANT | UPDATE on work (code, final_state)
          REVOKE DELETE ON durable.dispatch FROM    | LACKS_GRANT     | DELETE on dispatch
          REVOKE EXECUTE ON FUNCTION durable.scope_key FROM | LACKS_GRANT | EXECUTE on scope_key
          """)
  void grantChangedByHand_isReported(String change, Kind kind, String detail) {
    database.execute(change + " " + DurableDatabase.RUNTIME);

    assertThat(report(database.runtime()).findings()).containsExactly(new Finding(kind, detail));
  }

  @Test
  void roleThatWasNeverGranted_lacksEverything() {
    try (TestRole role = TestRole.create(database, "")) {
      assertThat(kinds(role.connections())).containsExactly(Kind.LACKS_GRANT);
    }
  }

  @Test
  void databaseWithoutTheSchema_isToBeMigratedFirst() {
    database.execute("DROP SCHEMA durable CASCADE");

    assertThatThrownBy(() -> report(database.runtime()))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR400")
        .hasMessageContaining("Apply the Flyway migrations");
  }

  private void grant(TestRole runtime) {
    StoreAdministration.of(database.owner())
        .grantRoles(
            new RoleNames(
                DurableDatabase.OWNER,
                DurableDatabase.DISPATCHER,
                runtime.name(),
                DurableDatabase.OPERATOR));
  }

  private DataSource connections(ServiceRole role) {
    return switch (role) {
      case DISPATCHER -> database.dispatcher();
      case RUNTIME -> database.runtime();
      case OPERATOR -> database.operator();
      case RETENTION -> database.retention();
      case VIEWER -> throw new IllegalArgumentException("has a role of its own test");
    };
  }

  private static RoleReport report(DataSource credential) {
    return StoreAdministration.checkRole(ServiceRole.RUNTIME, credential);
  }

  private static Set<Kind> kinds(DataSource credential) {
    return report(credential).findings().stream().map(Finding::kind).collect(Collectors.toSet());
  }
}
