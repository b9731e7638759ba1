package dev.handofffence.store;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.SqlProbe;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jooq.SQLDialect;
import org.jooq.exception.DataAccessException;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** Tests {@link WorkStore#rotateEpoch}, including its locking and argument validation. */
class RotateEpochTest {
  /**
   * Acquires the epoch lock in shared mode, as a handoff does. The number is the value of {@code
   * durable.epoch_lock_key()}.
   */
  private static final String LOCK_EPOCH_SHARED =
      "SELECT pg_advisory_xact_lock_shared(7521414230330205697)";

  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final WorkStore store = WorkStore.of(database.owner());
  private final UUID active = store.epoch().orElseThrow();

  @Test
  void rotation_replacesTheEpochAndRecordsActorAndReason() {
    UUID next = store.rotateEpoch(AuditInfo.reason("restored").actor("deployer"));

    assertThat(store.epoch()).contains(next);
    assertThat(
            database.queryValue(
                "SELECT concat_ws(' ', previous_epoch, epoch, actor, reason) FROM durable.epoch WHERE epoch_no = 2"))
        .isEqualTo(active + " " + next + " deployer restored");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE durable.worker SET drain_requested_at = now()",
        // Production can have a failover that nobody has dealt with yet.
        "UPDATE durable.server SET timeline = 0",
        "UPDATE durable.server SET timeline = 0; SELECT durable.check_server()"
      })
  void connectedWorker_preventsARotation_unlessItIsForced(String history) {
    addWorkerBehindAPooler();
    database.execute(history);

    assertThatThrownBy(() -> store.rotateEpoch(AuditInfo.reason("staging")))
        .hasMessageContainingAll("DUR100", "web-1", "forceEpochRotation()");
    assertThat(store.epoch()).contains(active);
    assertThat(store.forceEpochRotation(AuditInfo.reason("restored"), Duration.ofHours(1)))
        .isNotEqualTo(active);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        // Its row came with a snapshot.
        "UPDATE durable.worker SET pooled = false",
        "UPDATE durable.worker SET heartbeat_at = pg_postmaster_start_time() - interval '1 second'",
        // It has stopped, or is already locked out.
        "UPDATE durable.worker SET stopped_at = now()",
        "UPDATE durable.worker SET epoch = gen_random_uuid()"
      })
  void workerWithARecentHeartbeat_doesNotBlockARestore(String history) {
    addWorkerBehindAPooler();
    database.execute(history);

    assertThat(store.rotateEpoch(AuditInfo.reason("restored"))).isNotEqualTo(active);
  }

  private void addWorkerBehindAPooler() {
    database.execute(
        """
        INSERT INTO durable.worker (worker_id, display_name, epoch, pooled, heartbeat_interval)
        SELECT gen_random_uuid(), 'web-1', active_epoch, true, '1 day' FROM durable.store
        """);
  }

  @Test
  void rotationWithoutAnActor_recordsTheRole() {
    store.rotateEpoch(AuditInfo.reason("restored"));

    assertThat(database.queryValue("SELECT actor FROM durable.epoch WHERE epoch_no = 2"))
        .isEqualTo(
            DSL.using(database.owner(), SQLDialect.POSTGRES)
                .fetchValue("SELECT session_user::text"));
  }

  @Test
  void rotationWithACommandId_isRefusedBecauseItIsNotIdempotent() {
    assertThatThrownBy(() -> store.rotateEpoch(AuditInfo.reason("restored").commandId("INC-42")))
        .hasMessageContainingAll("DUR100", "command ID");
    assertThat(store.epoch()).contains(active);
  }

  @Test
  void rotationByANonOwner_explainsHowToActAsTheOwner() {
    assertThatThrownBy(
            () -> WorkStore.of(database.runtime()).rotateEpoch(AuditInfo.reason("b").actor("a")))
        .isInstanceOf(DataAccessException.class)
        .hasMessageContaining("SQLSTATE 42501")
        .hasMessageContaining("options=-c%20role=<owner>");
  }

  @Test
  void earlierEpoch_cannotBeRecordedAgain() {
    assertThatThrownBy(() ->
            database.execute(
                "INSERT INTO durable.epoch (epoch_no, epoch, actor, reason) SELECT 2, epoch, 'a', 'b' FROM durable.epoch"))
        .hasMessageContaining("epoch_epoch_key");
  }

  @Test
  void rotation_failsIfAConcurrentRotationCommitsFirst() throws SQLException {
    UUID winner = UUID.randomUUID();
    try (CompetingTransaction other = CompetingTransaction.open(database)) {
      other.execute("UPDATE durable.store SET active_epoch = '" + winner + "'");
      CompletableFuture<UUID> rotation = Background.supply(this::rotate);
      Waits.untilWaiting(database, 1);
      other.commit();

      assertThatThrownBy(rotation::join).hasMessageContaining("DUR108");
    }
    assertThat(store.epoch()).contains(winner);
    assertThat(epochCount()).isEqualTo("1");
  }

  @Test
  void activeEpoch_cannotBeRemoved() {
    assertThatThrownBy(() -> database.execute("UPDATE durable.store SET active_epoch = NULL"))
        .hasMessageContaining("not-null");
  }

  @Test
  void timeout_reportsTheBlockingPidsAndChangesNothing() throws SQLException {
    try (Connection enqueueing = database.runtime().getConnection();
        CallerSession other = CallerSession.open(database)) {
      enqueueing.setAutoCommit(false);
      WorkQueue.of(DSL.using(database.runtime(), SQLDialect.POSTGRES))
          .in(enqueueing)
          .enqueue(Store.request(Store.testContract(ProviderSafety.IDEMPOTENT)));
      other.execute(LOCK_EPOCH_SHARED);
      List<Integer> pids =
          Stream.of(enqueueing.unwrap(PGConnection.class).getBackendPID(), other.backend())
              .sorted()
              .toList();

      assertThatThrownBy(() -> store.rotateEpoch(AuditInfo.reason("b").actor("a"), Duration.ZERO))
          .isInstanceOf(FenceException.class)
          .hasMessageContainingAll("DUR406", pids.toString(), "nothing was changed");
    }
    assertThat(store.epoch()).contains(active);
    assertThat(epochCount()).isEqualTo("1");
  }

  @Test
  void rotation_waitsForAnOpenTransactionWithoutStarvingOthers() throws SQLException {
    try (CallerSession handoff = CallerSession.open(database)) {
      handoff.execute(LOCK_EPOCH_SHARED);
      CompletableFuture<UUID> rotation = Background.supply(this::rotate);
      Waits.untilWaiting(database, 1);

      for (int renewal = 0; renewal < 5; renewal++) {
        assertThat(
                SqlProbe.of(
                    database.runtime(), "SET LOCAL lock_timeout = '5min'", LOCK_EPOCH_SHARED))
            .isEqualTo(SqlProbe.OK);
      }
      assertThat(rotation).isNotDone();
      handoff.commit();
      assertThat(rotation).succeedsWithin(300, SECONDS).isNotEqualTo(active);
    }
  }

  @Test
  void missingSchema_isReported() {
    database.execute("DROP SCHEMA durable CASCADE");

    assertThatThrownBy(this::rotate).hasMessageContaining("DUR400");
  }

  @Test
  void newerSchema_isRejected() {
    database.execute(
        "UPDATE durable.store SET schema_version = schema_version + 1, min_writer_version = schema_version + 1");

    assertThatThrownBy(this::rotate).hasMessageContaining("DUR402");
    assertThat(epochCount()).isEqualTo("1");
  }

  @Test
  void arguments_haveTheDocumentedLimits() {
    assertThatThrownBy(() -> store.rotateEpoch(AuditInfo.reason("b").actor("")))
        .hasMessageContainingAll("DUR100", "actor");
    assertThatThrownBy(() -> store.rotateEpoch(AuditInfo.reason("b").actor("a".repeat(201))))
        .hasMessageContainingAll("DUR100", "actor");
    assertThatThrownBy(() -> store.rotateEpoch(AuditInfo.reason("").actor("a")))
        .hasMessageContainingAll("DUR100", "reason");
    assertThatThrownBy(() -> store.rotateEpoch(AuditInfo.reason("b".repeat(2001)).actor("a")))
        .hasMessageContainingAll("DUR100", "reason");
    assertThatThrownBy(
            () -> store.rotateEpoch(AuditInfo.reason("b").actor("a"), Duration.ofNanos(-1)))
        .hasMessageContainingAll("DUR100", "lockTimeout");
    assertThatThrownBy(() ->
            store.rotateEpoch(AuditInfo.reason("b").actor("a"), Duration.ofDays(1).plusNanos(1)))
        .hasMessageContainingAll("DUR100", "lockTimeout");

    store.rotateEpoch(
        AuditInfo.reason("b".repeat(2000)).actor("a".repeat(200)), Duration.ofDays(1));
    assertThat(epochCount()).isEqualTo("2");
  }

  private UUID rotate() {
    return store.rotateEpoch(AuditInfo.reason("restored").actor("deployer"), Duration.ofHours(1));
  }

  private String epochCount() {
    return database.queryValue("SELECT count(*) FROM durable.epoch");
  }
}
