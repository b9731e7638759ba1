package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.TestRole;
import dev.handofffence.internal.admin.StoreAdministration;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.queue.Enqueued;
import dev.handofffence.internal.queue.Enqueuer;
import dev.handofffence.internal.queue.Request;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.store.StoreIdentity;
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
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * What a first try gets wrong: each error says what to do, and none repeats the server's text, the
 * URL or a password.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InvalidInputTest {

  private static final WorkContract<String, String> SEND =
      WorkContract.of(
          "receipts.send", PayloadCodecs.text(), PayloadCodecs.text(), ProviderSafety.IDEMPOTENT);

  private final DurableDatabase database = DurableDatabase.create();

  @AfterAll
  void close() {
    database.close();
  }

  @Test
  void missingSchema_saysToMigrate() {
    PostgresServer server = PostgresServer.shared();
    String empty = server.createDatabase();
    try {
      assertThat(accept(server.superuser(empty), database.store()))
          .isEqualTo(OperationResult.failure(Problem.SCHEMA_MISSING));
      assertThat(Problem.SCHEMA_MISSING.fix()).contains("Apply the Flyway migrations");
    } finally {
      server.dropDatabase(empty);
    }
  }

  @Test
  void wrongStoreIdAndWrongEpoch_areToldApart() {
    assertThat(
            accept(
                database.runtime(), StoreIdentity.of(UUID.randomUUID(), database.store().epoch())))
        .isEqualTo(OperationResult.failure(Problem.STORE_MISMATCH));
    assertThat(
            accept(
                database.runtime(),
                StoreIdentity.of(database.store().storeId(), UUID.randomUUID())))
        .isEqualTo(OperationResult.failure(Problem.EPOCH_MISMATCH));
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

    assertThatThrownBy(() -> StoreAdministration.of(source).status())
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
            throw new IllegalArgumentException("a pool that dislikes its URL");
          }

          @Override
          public Connection getConnection(String user, String password) {
            return getConnection();
          }
        },
        "is the JDBC URL right");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          28P01 | the password or the role is wrong
          28000 | the role does not exist
          53300 | the server has no connection left
          57P03 | the server is starting or stopping
          08006 | the connection failed or was lost
          """)
  void refusedConnection_saysWhyByItsState(String state, String meaning) {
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
  void loginThatIsNotTheRuntimes_isToldWhichOneIs() {
    try (TestRole role = TestRole.create(database, "")) {
      assertThatThrownBy(() -> accept(role.connections(), database.store()))
          .isInstanceOf(DataAccessException.class)
          .hasMessageContaining("SQLSTATE 42501")
          .hasMessageContaining(DurableDatabase.RUNTIME + " is its runtime")
          .hasMessageNotContaining("grant-roles.sql")
          .hasMessageNotContaining("permission denied");
    }
  }

  @Test
  void runtimeThatLacksAGrant_isToldToRunTheScript() {
    try (DurableDatabase changed = DurableDatabase.create()) {
      changed.execute("REVOKE SELECT ON durable.store FROM " + DurableDatabase.RUNTIME);

      assertThatThrownBy(() -> accept(changed.runtime(), changed.store()))
          .isInstanceOf(DataAccessException.class)
          .hasMessageContaining("SQLSTATE 42501")
          .hasMessageContaining("run db/roles/grant-roles.sql");
    }
  }

  /** As on a standby. */
  @Test
  void readOnlyServer_saysToConnectToThePrimary() {
    try (TestRole role = TestRole.create(database, "")) {
      database.execute(
          "GRANT %s TO %s; ALTER ROLE %2$s SET default_transaction_read_only = on"
              .formatted(DurableDatabase.RUNTIME, role.name()));

      assertThatThrownBy(() -> accept(role.connections(), database.store()))
          .hasMessageContaining("read-only: connect to the primary");
    }
    assertThat(SqlFailure.detail(new SQLException("server text", "25006")))
        .isEqualTo(
            "SQLSTATE 25006, the server or the transaction is read-only: connect to the primary");
  }

  @Test
  void oldServer_isRefusedWithItsVersion() {
    DataSource old = reportingVersion(15);

    assertThatThrownBy(() -> StoreAdministration.of(old).status())
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("the server is PostgreSQL 15; 16 or newer is needed");
    assertThatThrownBy(() -> accept(old, database.store()))
        .hasMessageContaining("16 or newer is needed");
    assertThat(StoreAdministration.of(reportingVersion(16)).status().schema().problem()).isEmpty();
  }

  @Test
  void sessionThatTheServerEnds_isUnavailable() throws SQLException {
    try (Connection caller = database.runtime().getConnection()) {
      caller.setAutoCommit(false);
      try (var statement = caller.createStatement();
          var rows = statement.executeQuery("SELECT pg_backend_pid()")) {
        rows.next();
        database.queryValue("SELECT pg_terminate_backend(" + rows.getInt(1) + ", 5000)");
      }

      assertThatThrownBy(
              () ->
                  new Enqueuer(database.store(), database.runtime(), EnqueueLimits.standard(), true)
                      .enqueue(caller, request()))
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("DUR103");
    }
  }

  private void assertUnavailable(DataSource source, String observed) {
    assertThatThrownBy(() -> StoreAdministration.of(source).status())
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR103")
        .hasMessageContaining(observed)
        .hasMessageContaining("Check the JDBC URL")
        .hasMessageNotContaining("server text")
        .hasCauseInstanceOf(Exception.class);
    assertThatThrownBy(() -> accept(source, database.store()))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR103");
  }

  private static OperationResult<Enqueued> accept(DataSource source, StoreIdentity store) {
    return new Enqueuer(store, source, EnqueueLimits.standard(), true).enqueue(request());
  }

  private static Request request() {
    return new Request("tenant-1", SEND.request("k1", "payload"));
  }

  /** The real database, whose driver claims to have met another version. */
  private DataSource reportingVersion(int major) {
    return new AbstractDataSource() {
      @Override
      public Connection getConnection() throws SQLException {
        Connection real = database.superuser().getConnection();
        DatabaseMetaData metaData = real.getMetaData();
        DatabaseMetaData claimed =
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
                        ? claimed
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
