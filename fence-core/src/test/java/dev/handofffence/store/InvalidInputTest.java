package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.TestRole;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.testing.PostgresServer;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.exception.DataAccessException;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Tests the errors for common setup mistakes. Each error must suggest a fix, and must not include
 * the server's message, the URL or the password.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InvalidInputTest {

  private static final WorkContract<String, String> SEND =
      WorkContract.of("receipts.send", String.class, String.class, ProviderSafety.IDEMPOTENT);

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  @Test
  void missingSchema_saysToMigrate() {
    PostgresServer server = PostgresServer.shared();
    String empty = server.createDatabase();
    try {
      assertThatThrownBy(() -> enqueue(server.superuser(empty))).hasMessageContaining("DUR400");
      assertThat(Problem.SCHEMA_MISSING.fix()).contains("WorkStore.deploy()");
    } finally {
      server.dropDatabase(empty);
    }
  }

  @Test
  void wrongStoreIdAndWrongEpoch_haveDifferentCodes() {
    assertThatThrownBy(() ->
            WorkQueue.builder(DSL.using(database.runtime(), SQLDialect.POSTGRES))
                .storeId(UUID.randomUUID())
                .build()
                .enqueueAndCommit(request()))
        .hasMessageContaining(Problem.STORE_MISMATCH.code());
    assertThatThrownBy(() ->
            WorkQueue.builder(DSL.using(database.runtime(), SQLDialect.POSTGRES))
                .epoch(UUID.randomUUID())
                .build()
                .enqueueAndCommit(request()))
        .hasMessageContaining(Problem.EPOCH_MISMATCH.code());
  }

  @Test
  void unreachableServer_isUnavailable() throws Exception {
    assertUnavailable(
        source("jdbc:postgresql://127.0.0.1:" + freePort() + "/db"), "SQLSTATE 08001");
  }

  @Test
  void unknownDatabase_isUnavailable() {
    String url = database.jdbcUrl().replace(database.name(), "no_such_database");

    assertUnavailable(source(url), "SQLSTATE 3D000, the database does not exist");
  }

  @Test
  void unknownRole_isUnavailable() {
    PGSimpleDataSource source = source(database.jdbcUrl());
    source.setUser("fence_it_nobody");
    source.setPassword("secret");

    assertThatThrownBy(() -> WorkStore.of(source).check())
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR103")
        .hasMessageContaining("SQLSTATE 28")
        .hasMessageNotContaining("secret")
        .hasMessageNotContaining("nobody")
        .hasCauseInstanceOf(SQLException.class);
  }

  @Test
  void wrongUrl_isUnavailable() {
    assertUnavailable(
        new DriverManagerDataSource("jdbc:postgres://127.0.0.1/db"), "SQLSTATE 08001");
    assertUnavailable(
        new AbstractDataSource() {
          @Override
          public Connection getConnection() {
            throw new IllegalArgumentException("invalid URL");
          }

          @Override
          public Connection getConnection(String user, String password) {
            return getConnection();
          }
        },
        "check the JDBC URL");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          28P01 | the password or the role is wrong
          28000 | the role does not exist
          53300 | the server has too many connections
          57P03 | the server is starting or stopping
          08006 | the connection failed or was lost
          """)
  void refusedConnection_isExplainedBySqlState(String state, String meaning) {
    assertUnavailable(
        new AbstractDataSource() {
          @Override
          public Connection getConnection() throws SQLException {
            throw new SQLException("server text", state);
          }

          @Override
          public Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
          }
        },
        "SQLSTATE " + state + ", " + meaning);
  }

  @Test
  void wrongRole_errorNamesTheRuntimeRole() {
    try (TestRole role = TestRole.create(database, "")) {
      assertThatThrownBy(() -> enqueue(role.connections()))
          .isInstanceOf(DataAccessException.class)
          .hasMessageContaining("SQLSTATE 42501")
          .hasMessageContaining(DurableDatabase.RUNTIME + " is its runtime")
          .hasMessageNotContaining("grant-roles.sql")
          .hasMessageNotContaining("owner")
          .hasMessageNotContaining("permission denied");
    }
  }

  @Test
  void missingGrant_errorNamesTheFix() {
    try (DurableDatabase changed = DurableDatabase.create()) {
      changed.execute("REVOKE SELECT ON durable.store FROM " + DurableDatabase.RUNTIME);

      assertThatThrownBy(() -> enqueue(changed.runtime()))
          .isInstanceOf(DataAccessException.class)
          .hasMessageContaining("SQLSTATE 42501")
          .hasMessageContaining("run db/roles/grant-roles.sql");
    }
  }

  @Test
  void roleForAnotherTask_errorNamesTheRoleOfEachTask() {
    assertThatThrownBy(() -> WorkOperator.of(database.runtime()).tools().counts())
        .hasMessageContainingAll("SQLSTATE 42501", "the operator role for WorkOperator")
        .hasMessageNotContaining("one store per database");
  }

  @Test
  void deployWithoutTheCreatePrivilege_errorNamesThePrivilege() {
    try (DurableDatabase empty = DurableDatabase.create()) {
      empty.execute("DROP SCHEMA durable CASCADE");

      assertThatThrownBy(() -> WorkStore.of(empty.runtime()).deploy())
          .hasMessageContainingAll("SQLSTATE 42501", "the CREATE privilege on the database");
    }
  }

  /** Simulates a standby server with a role whose transactions are read-only. */
  @Test
  void readOnlyServer_saysToConnectToThePrimary() {
    try (TestRole role = TestRole.create(database, "")) {
      database.execute(
          "GRANT %s TO %s; ALTER ROLE %2$s SET default_transaction_read_only = on"
              .formatted(DurableDatabase.RUNTIME, role.name()));

      assertThatThrownBy(() -> enqueue(role.connections()))
          .hasMessageContaining("read-only: connect to the primary");
    }
  }

  @Test
  void oldServer_isRefusedWithItsVersion() {
    DataSource old = reportingVersion(15);

    assertThatThrownBy(() -> WorkStore.of(old).check())
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("the server is PostgreSQL 15; 16 or newer is needed");
    assertThatThrownBy(() -> enqueue(old)).hasMessageContaining("16 or newer is needed");
    assertThat(WorkStore.of(reportingVersion(16)).check()).isEmpty();
  }

  @Test
  void terminatedSession_isUnavailable() throws SQLException {
    try (Connection caller = database.runtime().getConnection()) {
      caller.setAutoCommit(false);
      try (var statement = caller.createStatement();
          var rows = statement.executeQuery("SELECT pg_backend_pid()")) {
        rows.next();
        database.queryValue("SELECT pg_terminate_backend(" + rows.getInt(1) + ", 5000)");
      }

      assertThatThrownBy(() ->
              WorkQueue.of(DSL.using(database.runtime(), SQLDialect.POSTGRES))
                  .in(caller)
                  .enqueue(request()))
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR103");
    }
  }

  private void assertUnavailable(DataSource source, String expectedDetail) {
    assertThatThrownBy(() -> WorkStore.of(source).check())
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR103")
        .hasMessageContaining(expectedDetail)
        .hasMessageContaining("Check the JDBC URL")
        .hasMessageNotContaining("server text")
        .hasCauseInstanceOf(Exception.class);
    assertThatThrownBy(() -> enqueue(source))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR103");
  }

  private static void enqueue(DataSource source) {
    WorkQueue.of(DSL.using(source, SQLDialect.POSTGRES)).enqueueAndCommit(request());
  }

  private static WorkRequest<String, String> request() {
    return SEND.request("k1", "payload");
  }

  /** Wraps the real database so that the driver reports a different server version. */
  private DataSource reportingVersion(int major) {
    return new AbstractDataSource() {
      @Override
      public Connection getConnection() throws SQLException {
        Connection real = database.superuser().getConnection();
        DatabaseMetaData metaData = real.getMetaData();
        DatabaseMetaData fakeMetaData =
            (DatabaseMetaData)
                proxy(
                    DatabaseMetaData.class,
                    (p, method, arguments) ->
                        method.getName().equals("getDatabaseMajorVersion")
                            ? major
                            : method.invoke(metaData, arguments));
        return (Connection)
            proxy(
                Connection.class,
                (p, method, arguments) ->
                    method.getName().equals("getMetaData")
                        ? fakeMetaData
                        : method.invoke(real, arguments));
      }

      @Override
      public Connection getConnection(String user, String password) throws SQLException {
        return getConnection();
      }
    };
  }

  private static Object proxy(Class<?> type, InvocationHandler handler) {
    return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
  }

  private static PGSimpleDataSource source(String url) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(url);
    source.setUser(DurableDatabase.RUNTIME);
    source.setPassword(DurableDatabase.PASSWORD);
    return source;
  }

  private static int freePort() throws Exception {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }
}
