package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.Application.Attempted;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.jdbc.DefaultTransactionRunner;
import dev.handofffence.testing.CapturedLog;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Tests the lock, statement and idle timeouts of handoff transactions. Most tests run twice: with
 * the library's own transaction runner, and with jOOQ managing the transaction.
 */
@Timeout(300)
class HandoffTimeoutsTest {

  private static final String LOCK_NOT_AVAILABLE = "55P03";
  private static final String QUERY_CANCELED = "57014";

  private static Application application;
  private Connection connection;
  private DSLContext session;

  @BeforeAll
  static void open() {
    application = new Application();
  }

  @AfterAll
  static void close() {
    application.close();
  }

  @BeforeEach
  void connect() throws SQLException {
    application.sent.clear();
    connection = application.store.database.runtime().getConnection();
    session = DSL.using(connection, SQLDialect.POSTGRES);
    session.execute(
        "SET lock_timeout = 0; SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0");
  }

  @AfterEach
  void disconnect() throws SQLException {
    connection.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sessionWithoutTimeouts_getsTheDefaultsForOneTransaction(boolean managedByJooq) {
    assertThat(timeoutsInHandoff(queue(managedByJooq))).isEqualTo("10s 30s 1min");
    assertThat(timeouts(session)).isEqualTo("0 0 0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sessionValues_applyUnlessOverridden(boolean managedByJooq) {
    session.execute("SET lock_timeout = '2min'; SET statement_timeout = '3min'");
    var queue = queue(managedByJooq).handoffStatementTimeout(Duration.ofMinutes(4));
    assertThat(timeoutsInHandoff(queue)).isEqualTo("2min 4min 1min");
    assertThat(timeouts(session)).isEqualTo("2min 3min 0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lockTimeout_abortsFenceLockWait(boolean managedByJooq) {
    assertLockWaitFails(
        queue(managedByJooq).handoffLockTimeout(Duration.ofMillis(20)), LOCK_NOT_AVAILABLE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void statementTimeout_abortsFenceLockWait(boolean managedByJooq) {
    session.execute("SET lock_timeout = '2min'");
    assertLockWaitFails(
        queue(managedByJooq).handoffStatementTimeout(Duration.ofMillis(200)), QUERY_CANCELED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void idleTimeout_terminatesStalledSession(boolean managedByJooq) {
    String ended =
        "SELECT count(*) = 0 FROM pg_stat_activity WHERE pid = "
            + session.fetchValue("SELECT pg_backend_pid()");
    WorkContext.Callback stall =
        tx -> {
          Waits.until(application.store.database, ended);
          return true;
        };
    assertNothingSent(
        attempt(
            queue(managedByJooq).handoffIdleTimeout(Duration.ofMillis(100)),
            work -> work.handOff(stall).thenSend(application::succeed)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT0S", "PT-1S", "PT0.0009S", "PT30S", "P2D"})
  void invalidLockTimeout_isRejected(Duration timeout) {
    assertThatThrownBy(() -> queue(false).handoffLockTimeout(timeout).build())
        .isInstanceOf(FenceException.class)
        .hasMessageContainingAll("handoffLockTimeout must be", "but was");
  }

  private static void assertLockWaitFails(WorkQueue.Builder queue, String sqlState) {
    try (CapturedLog log = CapturedLog.start()) {
      assertNothingSent(
          attempt(
              queue,
              work -> {
                try (CompetingTransaction blocker =
                    CompetingTransaction.open(application.store.database)) {
                  blocker.holdEpoch();
                  return work.handOff(tx -> true).thenSend(application::succeed);
                }
              }),
          sqlState.equals("55P03") ? "handoff_lock_timeout" : "handoff_failed");
      assertThat(log.text()).contains(sqlState);
    }
  }

  private static void assertNothingSent(Attempted attempted) {
    assertNothingSent(attempted, "handoff_failed");
  }

  private static void assertNothingSent(Attempted attempted, String code) {
    assertThat(attempted.exit()).isEqualTo(WorkExit.retryBeforeEffect(code));
    assertThat(application.sent).isEmpty();
    assertThat(application.store.state(attempted.work())).isEqualTo("ready");
  }

  private WorkQueue.Builder queue(boolean managedByJooq) {
    return WorkQueue.builder(
        application.store.database.runtime(),
        managedByJooq
            ? session::transactionResult
            : new DefaultTransactionRunner(
                DSL.using(new SingleConnectionDataSource(connection, true), SQLDialect.POSTGRES)));
  }

  private static Attempted attempt(WorkQueue.Builder queue, Body<String, String> body) {
    return application.attempt(
        queue.build(), Application.contract(ProviderSafety.MANUAL_RESOLUTION), body);
  }

  private static String timeoutsInHandoff(WorkQueue.Builder queue) {
    List<String> seen = new ArrayList<>();
    attempt(
        queue, work -> work.handOff(tx -> seen.add(timeouts(tx))).thenSend(application::succeed));
    assertThat(application.sent).hasSize(1);
    return seen.get(0);
  }

  private static String timeouts(DSLContext dsl) {
    return "%s %s %s"
        .formatted(
            dsl.fetchValue("SHOW lock_timeout"),
            dsl.fetchValue("SHOW statement_timeout"),
            dsl.fetchValue("SHOW idle_in_transaction_session_timeout"));
  }
}
