package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

class CommandPoolTest {

  @AutoClose private final Shell shell = Shell.initialized();

  /** After its timeout, the pool would throw an exception of its own. */
  @Test
  @Tag("slow")
  void refusedLogin_isReportedWithoutWaitingForThePool() throws SQLException {
    var superuser = (PGSimpleDataSource) PostgresServer.shared().superuser(shell.database);
    DirectDataSource source = new DirectDataSource();
    source.setURL(superuser.getURL());
    source.setUser(superuser.getUser());
    source.setPassword(superuser.getPassword());
    source.setLoginTimeout(60);
    try (CommandPool pool = new CommandPool(source)) {
      pool.getConnection().close();
      pool.getConnection().close();

      source.setDatabaseName("no_such_database");
      pool.getHikariPoolMXBean().softEvictConnections();
      assertThatThrownBy(
              () -> {
                while (true) { // a login may have begun before the change
                  Connection old = pool.getConnection();
                  pool.evictConnection(old);
                }
              })
          .isInstanceOf(DirectDataSource.NotConnectedException.class);

      source.setDatabaseName(shell.database);
      try (Connection again = pool.getConnection()) {
        assertThat(again.isValid(0)).isTrue();
      }
    }
  }
}
