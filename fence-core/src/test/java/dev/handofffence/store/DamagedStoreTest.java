package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.TestRole;
import dev.handofffence.worker.RunResult;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the detection of problems that cause no SQL error but keep jobs from running, such as
 * missing rows or a lock that is never released.
 */
@Tag("slow")
class DamagedStoreTest {
  private static final WorkContract<String, String> CHARGE =
      Store.testContract(ProviderSafety.PROVIDER_KEYED);

  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final WorkStore store = WorkStore.of(database.owner());
  private final WorkQueue queue = WorkQueue.of(DSL.using(database.runtime(), SQLDialect.POSTGRES));

  @BeforeEach
  void enqueue() {
    queue.enqueueAndCommit(CHARGE.request("order-1", "a note"));
    queue.enqueueAndCommit(CHARGE.request("order-2", "a note"));
    queue.cancel(CHARGE, "order-2");
    assertThat(store.check()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELETE FROM durable.work                                     | work: rows are missing
          DELETE FROM durable.scope                                    | scope: rows are missing
          DELETE FROM durable.contract                                 | contract: rows are missing
          ALTER TABLE durable.dispatch FORCE ROW LEVEL SECURITY        | dispatch: row-level security is forced on the owner
          DROP POLICY scope_isolation ON durable.dispatch              | dispatch: its row-level security policy is missing
          ALTER VIEW durable.dispatch_queue OWNER TO fence_it_operator | dispatch_queue: its owner does not own the tables
          """)
  void damageThatHidesJobs_isReportedByCheckAndByTheWorker(String damage, String message) {
    database.executeWithoutTriggers(damage);

    assertThat(store.check()).extracting(WorkStore.Diagnosis::message).contains(message);
    Worker.Builder builder =
        Worker.builder(queue)
            .dispatcher(database.dispatcher())
            .register(Body.executor(CHARGE, work -> WorkExit.failedWithoutEffect("unexpected")));
    RunResult run = builder.runOnce(10, Duration.ofMinutes(5));
    assertThat(run.stoppedBy()).contains(Problem.SCHEMA_INCONSISTENT);
    assertThat(run.claimed()).isZero();
    try (Worker worker = builder.start()) {
      WorkerHealth health =
          await()
              .atMost(Duration.ofMinutes(5))
              .until(worker::health, now -> now.state() != WorkerHealth.State.NOT_STARTED);

      assertThat(health.state()).isEqualTo(WorkerHealth.State.INCOMPATIBLE);
      assertThat(health.detail().orElseThrow()).contains(message);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "DELETE FROM durable.dispatch, dispatch or permit: rows are missing",
    "ALTER TABLE durable.work_event ALTER entry RESTART, work_event_entry_seq: the sequence is behind its table"
  })
  void partialCopy_isReportedByCheckAndDiagnose(String damage, String message) {
    queue.enqueueAndCommit(CHARGE.request("order-3", "a note"));
    database.executeWithoutTriggers(damage);

    assertThat(store.check())
        .extracting(WorkStore.Diagnosis::message)
        .filteredOn(each -> !each.startsWith("Job "))
        .containsExactly(message);
    assertThat(store.diagnose(Duration.ofHours(1))).containsAll(store.check());
  }

  @ParameterizedTest
  @CsvSource({
    "pg_advisory_lock, durable.epoch_lock_key(), the epoch lock",
    "pg_advisory_lock_shared, durable.epoch_lock_key(), the epoch lock",
    "pg_advisory_lock, durable.scope_key('default'), the lock of scope default"
  })
  void lockHeldByAnUnrelatedRole_isDiagnosed(String function, String key, String lock)
      throws SQLException {
    try (TestRole role = TestRole.create(database, "");
        Connection session = role.connections().getConnection();
        var statement = session.createStatement()) {
      statement.execute("SELECT %s(%s)".formatted(function, database.queryValue("SELECT " + key)));

      assertThat(store.diagnose(Duration.ofHours(1)))
          .anySatisfy(diagnosis -> {
            assertThat(diagnosis.message()).contains(role.name(), lock);
            assertThat(diagnosis.fix()).contains("pg_terminate_backend", "REVOKE CONNECT");
          });
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"work", "dispatch", "permit", "handoff", "completion_event", "contract"})
  void truncatingAPartOfAJob_isRefused(String table) {
    assertThatThrownBy(() -> database.execute("TRUNCATE durable." + table + " CASCADE"))
        .hasStackTraceContaining("TRUNCATE")
        .hasStackTraceContaining("reject_change");
    assertThat(store.check()).isEmpty();
  }
}
