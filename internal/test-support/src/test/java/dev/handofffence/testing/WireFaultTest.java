package dev.handofffence.testing;

import static dev.handofffence.testing.Failures.sqlState;
import static dev.handofffence.testing.WirePoint.after;
import static dev.handofffence.testing.WirePoint.before;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the network faults of {@link WireProxy}. At a chosen SQL statement, {@code cut} resets the
 * connection, and {@code hold} blocks the connection until the test calls {@code release}.
 */
class WireFaultTest {

  /** The SQLSTATE class of connection errors. */
  private static final String CONNECTION_EXCEPTION = "08";

  private static final String ADMIN_SHUTDOWN = "57P01";

  private final PostgresServer server = PostgresServer.shared();
  private final String database = server.createDatabase();
  private final WireProxy proxy = server.proxy();
  private final ExecutorService client = Executors.newSingleThreadExecutor();
  private Connection direct;
  private Connection connection;

  @BeforeEach
  void connect() throws SQLException {
    direct = server.superuser(database).getConnection();
    connection = server.superuser(database, proxy).getConnection();
    execute(direct, "CREATE TABLE sample (n int)");
    connection.setAutoCommit(false);
  }

  @AfterEach
  void close() throws SQLException {
    proxy.close();
    client.shutdownNow();
    connection.close();
    direct.close();
    server.dropDatabase(database);
  }

  /**
   * Runs with and without earlier commits. The driver sends the text COMMIT only the first time,
   * and later refers to the prepared statement by name. The proxy must recognize both forms.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void cutBeforeCommit_rollsBack(int earlierCommits) throws SQLException {
    commit(earlierCommits);
    WireFault cut = proxy.cut(before("COMMIT"));
    execute(connection, "INSERT INTO sample VALUES (1)");

    String state = sqlState(connection::commit);

    assertThat(state).startsWith(CONNECTION_EXCEPTION);
    assertThat(cut.isReached()).isTrue();
    assertThat(rowCount()).isZero();
  }

  @Test
  void lateRequest_failsTheClient_andRunsAsAWholeWhenItIsDelivered() throws SQLException {
    connection.setAutoCommit(true);
    LateRequest late = proxy.delay(sql -> sql.contains("VALUES (2)"));

    String state =
        sqlState(() ->
            execute(connection, "INSERT INTO sample VALUES (1); INSERT INTO sample VALUES (2)"));

    assertThat(state).startsWith(CONNECTION_EXCEPTION);
    execute(direct, "SET lock_timeout = 1; TRUNCATE sample"); // the first insert holds no lock
    late.deliver();
    assertThat(rowCount()).isEqualTo(2);
  }

  @Test
  void lateRequestThatTheServerRefuses_failsItsDelivery() {
    LateRequest late = proxy.delay(sql -> sql.contains("missing"));
    sqlState(() -> execute(connection, "TABLE missing"));

    assertThatThrownBy(late::deliver).isInstanceOf(IllegalStateException.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void cutAfterCommit_commitsButFailsTheClient(int earlierCommits) throws SQLException {
    commit(earlierCommits);
    WireFault cut = proxy.cut(after("COMMIT"));
    execute(connection, "INSERT INTO sample VALUES (1)");

    String state = sqlState(connection::commit);

    assertThat(state).startsWith(CONNECTION_EXCEPTION);
    assertThat(cut.isReached()).isTrue();
    assertThat(rowCount()).isEqualTo(1);
  }

  @Test
  void cutAfterStatement_commitsTheImplicitTransaction() throws SQLException {
    connection.setAutoCommit(true);
    proxy.cut(after(sql -> sql.contains("INSERT")));

    String state =
        sqlState(() -> execute(connection, "SELECT 1; INSERT INTO sample VALUES (1); SELECT 2"));

    assertThat(state).startsWith(CONNECTION_EXCEPTION);
    assertThat(rowCount()).isEqualTo(1);
  }

  @Test
  void heldBeforeCommit_commitsWhenReleased() throws Exception {
    execute(connection, "INSERT INTO sample VALUES (1)");
    try (WireFault held = proxy.hold(before("COMMIT"))) {
      Future<?> commit = client.submit(this::commitOnce);
      held.awaitReached();
      assertThat(rowCount()).isZero();

      held.release();

      commit.get();
      assertThat(rowCount()).isEqualTo(1);
    }
  }

  @Test
  void heldAfterCommit_hasCommittedAndTheClientWaits() throws Exception {
    execute(connection, "INSERT INTO sample VALUES (1)");
    try (WireFault held = proxy.hold(after("COMMIT"))) {
      Future<?> commit = client.submit(this::commitOnce);
      held.awaitReached();
      assertThat(rowCount()).isEqualTo(1);
      assertThat(commit).isNotDone();

      held.release();

      commit.get();
      execute(connection, "INSERT INTO sample VALUES (2)");
      connection.commit();
      assertThat(rowCount()).isEqualTo(2);
    }
  }

  @Test
  void heldResponse_canStillBeCut() throws Exception {
    try (WireFault held = proxy.hold(after("SELECT 'held'"))) {
      Future<String> state =
          client.submit(() -> sqlState(() -> execute(connection, "SELECT 'held'")));
      held.awaitReached();

      held.cut();

      assertThat(state.get()).startsWith(CONNECTION_EXCEPTION);
    }
  }

  @Test
  void holdBeforeSecondStatement_letsTheFirstExecute() throws Exception {
    try (WireFault held = proxy.hold(before("SELECT 'second'"))) {
      Future<?> request =
          client.submit(() -> {
            execute(connection, "LOCK TABLE sample; SELECT 'second'");
            return null;
          });
      held.awaitReached();
      awaitTableLocked();
      assertThat(request).isNotDone();

      held.release();

      request.get();
    }
  }

  @Test
  void faults_triggerOnceInRegistrationOrder() throws SQLException {
    proxy.hold(before("COMMIT")).release();
    WireFault cut = proxy.cut(before("COMMIT"));

    commit(1);
    assertThat(cut.isReached()).isFalse();

    String state = sqlState(() -> commit(1));
    assertThat(state).startsWith(CONNECTION_EXCEPTION);

    try (Connection next = server.superuser(database, proxy).getConnection()) {
      next.setAutoCommit(false);
      execute(next, "INSERT INTO sample VALUES (1)");
      next.commit();
    }
    assertThat(rowCount()).isEqualTo(1);
  }

  @Test
  void serverTermination_isRelayed() throws SQLException {
    WireFault cut = proxy.cut(after(sql -> sql.contains("pg_terminate_backend")));

    String state =
        sqlState(() -> execute(connection, "SELECT pg_terminate_backend(pg_backend_pid())"));

    assertThat(state).isEqualTo(ADMIN_SHUTDOWN);
    assertThat(cut.isReached()).isFalse();
  }

  @Test
  void close_disconnectsHeldConnections() throws Exception {
    WireFault held = proxy.hold(before("COMMIT"));
    execute(connection, "INSERT INTO sample VALUES (1)");
    Future<String> state = client.submit(() -> sqlState(connection::commit));
    held.awaitReached();

    proxy.close();

    assertThat(state.get()).startsWith(CONNECTION_EXCEPTION);
    assertThat(rowCount()).isZero();
  }

  private void commit(int times) throws SQLException {
    for (int i = 0; i < times; i++) {
      execute(connection, "SELECT 1");
      connection.commit();
    }
  }

  private Void commitOnce() throws SQLException {
    connection.commit();
    return null;
  }

  private int rowCount() throws SQLException {
    return queryInt("SELECT count(*) FROM sample");
  }

  /**
   * Waits until the table is locked. When the proxy blocks the second statement, the first one
   * (LOCK TABLE) has been forwarded but may not have been executed yet.
   */
  private void awaitTableLocked() throws SQLException {
    String locks = "SELECT count(*) FROM pg_locks WHERE relation = 'sample'::regclass AND granted";
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(5);
    while (queryInt(locks) == 0 && System.nanoTime() < deadline) {
      Thread.onSpinWait();
    }
    assertThat(queryInt(locks)).isEqualTo(1);
  }

  private int queryInt(String sql) throws SQLException {
    try (var statement = direct.createStatement();
        var row = statement.executeQuery(sql)) {
      row.next();
      return row.getInt(1);
    }
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
