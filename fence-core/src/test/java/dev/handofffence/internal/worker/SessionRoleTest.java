package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests the detection of connections that have excessive privileges. */
class SessionRoleTest {
  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  @Test
  void superuserActingAsTheRuntimeRole_isStillPrivileged() throws SQLException {
    try (Connection acting =
            PostgresServer.actingAs(DurableDatabase.RUNTIME, database.superuser()).getConnection();
        Connection runtime = database.runtime().getConnection()) {
      assertThat(SessionRoleSql.bypassAttributes(acting)).contains("SUPERUSER");
      assertThat(SessionRoleSql.bypassAttributes(runtime)).isEmpty();
    }
  }
}
