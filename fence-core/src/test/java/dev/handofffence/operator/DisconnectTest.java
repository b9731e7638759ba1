package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.store.WorkStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** Tests a worker whose machine has disappeared, while a proxy keeps its session open. */
class DisconnectTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("the host is gone");

  @AutoClose private final Store store = Store.unpooled();
  private final UUID worker = UUID.randomUUID();
  private final WorkOperator administrator = WorkOperator.of(store.database.superuser());
  private Connection session;
  private List<Integer> pids;

  @BeforeEach
  void leaveASessionBehind() throws SQLException {
    session = store.database.runtime().getConnection();
    pids = List.of(session.unwrap(PGConnection.class).getBackendPID());
    try (Statement statement = session.createStatement()) {
      statement.execute(
          "SELECT pg_advisory_lock_shared(durable.scope_key('worker %s'))".formatted(worker));
    }
    store.database.execute(
        """
        INSERT INTO durable.worker (worker_id, display_name, epoch, schema_version, heartbeat_interval, heartbeat_at, contracts, reconcilers)
        SELECT '%s', 'billing-1', active_epoch, schema_version, '5 seconds', now() - interval '2 minutes', '{}', '{}' FROM durable.store
        """
            .formatted(worker));
  }

  @AfterEach
  void closeTheSession() throws SQLException {
    session.close();
  }

  @Test
  void sessions_areShownAndEnded() {
    assertThat(store.operator().workers().list().get(0).sessions()).isEqualTo(pids);
    assertThat(WorkStore.of(store.database.owner()).diagnose(Duration.ofMinutes(5)))
        .anyMatch(finding -> finding.fix().contains("fence workers disconnect " + worker));
    assertThat(administrator.dryRun().workers().disconnect(worker, AUDIT)).isEqualTo(pids);

    assertThat(administrator.workers().disconnect(worker, AUDIT)).isEqualTo(pids);

    Waits.until(store.database, "SELECT NOT durable.has_session('%s')".formatted(worker));
    assertThat(administrator.workers().disconnect(worker, AUDIT)).isEmpty();
  }

  @Test
  void roleWithoutThePrivilege_getsTheStatement() {
    assertThatThrownBy(() -> store.operator().workers().disconnect(worker, AUDIT))
        .hasMessageContainingAll("pg_terminate_backend", pids.toString());
  }

  @Test
  void workerThatSendsHeartbeats_isNotDisconnected() throws SQLException {
    store.database.execute("UPDATE durable.worker SET heartbeat_at = now() + interval '1 hour'");

    assertThatThrownBy(() -> administrator.workers().disconnect(worker, AUDIT))
        .hasMessageContaining("has sent a heartbeat");
    assertThat(session.isValid(0)).isTrue();
  }
}
