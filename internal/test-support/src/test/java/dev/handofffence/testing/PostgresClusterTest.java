package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that {@link PostgresCluster} can set up replication and perform a failover. */
@Tag("slow")
class PostgresClusterTest {

  @Test
  void synchronousStandby_keepsCommitsAfterFailover() throws SQLException {
    try (var primary =
            PostgresCluster.startPrimary(Map.of("synchronous_standby_names", "replica"));
        var standby =
            primary.startStandby(
                Map.of("cluster_name", "replica", "synchronous_standby_names", ""))) {
      sql(primary, "CREATE TABLE t AS SELECT 1 AS n");
      assertThatThrownBy(() -> sql(standby, "CREATE TABLE u ()")).hasMessageContaining("read-only");

      primary.crash();
      standby.promote();
      try (var connection = standby.dataSource("postgres", "postgres").getConnection();
          var statement = connection.createStatement()) {
        statement.execute("INSERT INTO t VALUES (2)");
      }
      assertThat(sql(standby, "SELECT sum(n) FROM t")).isEqualTo("3");

      standby.stop();
      primary.start();
      assertThat(sql(primary, "SELECT sum(n) FROM t")).isEqualTo("1");
    }
  }

  private static String sql(PostgresCluster server, String sql) {
    return server.run("psql", "-XAtc", sql);
  }
}
