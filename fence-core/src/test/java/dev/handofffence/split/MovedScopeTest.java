package dev.handofffence.split;

import static dev.handofffence.split.Tenants.CHARGE;
import static dev.handofffence.split.Tenants.SPLIT;
import static dev.handofffence.split.Tenants.TIMEOUT;
import static dev.handofffence.split.Tenants.assertRefused;
import static dev.handofffence.split.Tenants.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.Schedule;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.ScopeState;
import dev.handofffence.operator.ScopeView;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The mark of a moved scope, in one database and with restricted roles. */
class MovedScopeTest {

  private static final String SCOPE = "moves";
  private static final WorkFilter JOBS = WorkFilter.all().scope(SCOPE);

  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final DataSource owner = database.owner();
  private final WorkOperator operator = WorkOperator.of(database.pool(DurableDatabase.OPERATOR));
  private final WorkQueue queue =
      WorkQueue.of(DSL.using(database.pool(DurableDatabase.RUNTIME), SQLDialect.POSTGRES))
          .scope(SCOPE);
  private final Tenants tenants = new Tenants();

  @Test
  void everyOperation_isRefusedAndWritesNothing() throws Exception {
    tenants.fill(owner, SCOPE);
    queue.reportOutcome(
        CHARGE,
        queue.find(CHARGE, "canceled").orElseThrow().providerKey(),
        "stray",
        Evidence.applied("paid"));
    queue.reportOutcome(CHARGE, "unmatched", Evidence.applied("paid"));
    WorkConflict conflict = operator.conflicts().get(0);
    WorkView job = operator.list(JOBS.key("delayed"), 1).get(0);
    WorkFilter exactly =
        WorkFilter.exactly(List.of(WorkRevision.of(SCOPE, job.workId(), job.revision())));
    Instant now = Instant.now();
    Settlement report = Settlement.of(CHARGE.name(), now.minusSeconds(3600), now);
    operator.markScopeMoved(SCOPE, SPLIT);
    String before = rows();

    Stream.<ThrowingCallable>of(
            () -> queue.enqueueAndCommit(request("new")),
            () -> queue.enqueueAndCommit(request("succeeded")),
            () ->
                queue.enqueueAllAndCommit(
                    List.of(request("one"), request("two").orderingKey("other").label("a", "b"))),
            () -> queue.find(CHARGE, "succeeded"),
            () -> queue.find(CHARGE, "unknown"),
            () -> queue.cancel(CHARGE, "delayed"),
            () -> queue.reschedule(CHARGE, "delayed", now),
            () -> queue.reportOutcome(CHARGE, SCOPE + "/pending", Evidence.applied("paid")),
            () ->
                queue.reportOutcome(CHARGE, UUID.randomUUID(), "unknown", Evidence.applied("paid")),
            () ->
                queue.schedule(
                    Schedule.every(Duration.ofDays(1), CHARGE.request("other", "other"))),
            () -> queue.unschedule("invoice"),
            () -> operator.list(JOBS, 10),
            () -> operator.search(JOBS.keyPrefix("s"), 10, null),
            () -> operator.listInOrder(SCOPE, "card", 10),
            () -> operator.details(job),
            () -> operator.content(job),
            () -> operator.errors(job),
            () -> operator.dryRun().retry(exactly, SPLIT),
            () -> operator.failingCalls(JOBS, 10),
            () -> operator.retryCalls(JOBS, SPLIT),
            () -> operator.retry(JOBS, SPLIT),
            () -> operator.dryRun().cancel(JOBS, SPLIT),
            () -> operator.cancel(exactly, SPLIT),
            () -> operator.reschedule(JOBS, now, SPLIT),
            () -> operator.resolve(JOBS, Evidence.notApplied(), SPLIT),
            () -> operator.acknowledge(conflict, SPLIT),
            () -> operator.disableScope(SCOPE, SPLIT),
            () -> operator.dryRun().disableScope(SCOPE, SPLIT),
            () -> operator.exportHistory(SCOPE, Instant.EPOCH, now, entry -> {}),
            () -> operator.flow().resume(FlowTarget.ofScope(SCOPE), SPLIT),
            () -> operator.schedules().runNow(SCOPE, "invoice", SPLIT),
            () -> operator.schedules().delete(SCOPE, "invoice", SPLIT),
            () -> operator.settlements().applyReport(report.inScope(SCOPE), Stream.empty(), SPLIT),
            () ->
                WorkStore.of(database.retention())
                    .eraseWork(
                        SCOPE,
                        CHARGE.name(),
                        "succeeded",
                        AuditInfo.reason("request").actor("olga")))
        .forEach(call -> assertRefused(Problem.SCOPE_MOVED, call));
    assertThatThrownBy(() -> Tenants.sql(database.runtime(), "SELECT durable.read_scope('moves')"))
        .hasMessageContaining("DUR428");
    try (Connection transaction = database.runtime().getConnection()) {
      transaction.setAutoCommit(false);
      assertRefused(Problem.SCOPE_MOVED, () -> queue.in(transaction).enqueue(request("new")));
      assertRefused(Problem.SCOPE_MOVED, () -> queue.in(transaction).cancel(CHARGE, "delayed"));
      assertRefused(Problem.SCOPE_MOVED, () -> queue.in(transaction).find(CHARGE, "delayed"));
      queue.scope("other").in(transaction).enqueue(request("usable"));
      transaction.rollback();
    }

    // Operations on all scopes skip it.
    for (WorkFilter filter :
        List.of(
            WorkFilter.all(),
            WorkFilter.byKey("delayed"),
            WorkFilter.byId(job.workId()),
            WorkFilter.all().keyPrefix("d"),
            WorkFilter.all().contract(CHARGE.name()),
            WorkFilter.all().reference(SCOPE + "/pending"),
            WorkFilter.byState(WorkState.SUSPENDED))) {
      assertThat(operator.list(filter, 10)).isEmpty();
      assertThat(operator.cancel(filter, SPLIT).changed()).isZero();
    }
    operator
        .settlements()
        .applyReport(report, Stream.of(SettlementLine.applied(SCOPE + "/pending")), SPLIT);
    assertThat(operator.counts()).isEmpty();
    assertThat(operator.conflicts()).isEmpty();
    assertThat(operator.scopes()).extracting(ScopeView::state).containsExactly(ScopeState.MOVED);
    tenants.runOnce(owner);
    database.execute("INSERT INTO durable.clock_advance VALUES (now(), '400 days')");
    WorkStore.of(database.retention())
        .purge(RetentionPolicy.of(Duration.ofHours(1), Duration.ofDays(7)), TIMEOUT);

    assertThat(rows()).isEqualTo(before);
  }

  @Test
  void dryRun_countsAndWritesNothing() {
    queue.enqueueAllAndCommit(List.of(request("one"), request("two")));
    String before = rows();

    assertThat(operator.dryRun().markScopeMoved(SCOPE, SPLIT)).isEqualTo(2);
    assertRefused(Problem.INVALID_REQUEST, () -> operator.dryRun().unmarkScopeMoved(SCOPE, SPLIT));
    assertRefused(Problem.SCOPE_NOT_FOUND, () -> operator.dryRun().markScopeMoved("typo", SPLIT));
    assertRefused(Problem.SCOPE_NOT_FOUND, () -> operator.markScopeMoved("typo", SPLIT));

    assertThat(rows()).isEqualTo(before);
  }

  @Test
  void commandId_neverReportsAMarkThatWasRemoved() {
    queue.enqueueAndCommit(request("order"));
    AuditInfo ticket = SPLIT.commandId("ticket-7");
    AuditInfo redundant = SPLIT.commandId("ticket-8");

    assertThat(operator.markScopeMoved(SCOPE, ticket)).isOne();
    assertThat(operator.markScopeMoved(SCOPE, ticket)).isOne();
    assertThat(operator.markScopeMoved(SCOPE, redundant)).isZero();
    assertThat(operator.unmarkScopeMoved(SCOPE, ticket)).isOne();
    assertThat(operator.unmarkScopeMoved(SCOPE, ticket)).isOne();

    assertRefused(Problem.IDEMPOTENCY_CONFLICT, () -> operator.markScopeMoved(SCOPE, ticket));
    assertRefused(Problem.IDEMPOTENCY_CONFLICT, () -> operator.markScopeMoved(SCOPE, redundant));
    operator.markScopeMoved(SCOPE, SPLIT);
    assertRefused(Problem.IDEMPOTENCY_CONFLICT, () -> operator.unmarkScopeMoved(SCOPE, ticket));
  }

  @Test
  @SuppressWarnings("try") // the worker only has to run
  void runningJob_refusesTheMarkEvenAfterItsLeaseExpires() {
    CompletableFuture<Void> response = new CompletableFuture<>();
    tenants.onCharge = name -> response.join();
    queue.enqueueAndCommit(request("order"));
    try (Worker worker = tenants.worker(owner).start()) {
      await().atMost(TIMEOUT).until(() -> !tenants.charges.isEmpty());
      try {
        assertRefused(Problem.SCOPE_RUNNING, () -> operator.dryRun().markScopeMoved(SCOPE, SPLIT));
        assertRefused(Problem.SCOPE_RUNNING, () -> operator.markScopeMoved(SCOPE, SPLIT));
        database.execute("UPDATE durable.dispatch SET lease_expires_at = now()");
        assertRefused(Problem.SCOPE_RUNNING, () -> operator.markScopeMoved(SCOPE, SPLIT));
        Waits.until(database, "(SELECT state = 'suspended' FROM durable.dispatch)");
        assertRefused(Problem.SCOPE_RUNNING, () -> operator.markScopeMoved(SCOPE, SPLIT));
      } finally {
        response.complete(null);
      }
      await().atMost(TIMEOUT).until(() -> !tenants.callbacks.isEmpty());
      assertThat(operator.markScopeMoved(SCOPE, SPLIT)).isZero();
    }
  }

  @Test
  @SuppressWarnings("try") // the worker only has to run
  void runningCallback_commitsBeforeTheMark() {
    CompletableFuture<Void> started = new CompletableFuture<>();
    CompletableFuture<Void> proceed = new CompletableFuture<>();
    tenants.onCallback =
        name -> {
          started.complete(null);
          proceed.join();
        };
    queue.enqueueAndCommit(request("order"));
    try (Worker worker = tenants.worker(owner).start()) {
      started.join();
      var mark = CompletableFuture.supplyAsync(() -> operator.markScopeMoved(SCOPE, SPLIT));
      Waits.untilWaiting(database, 1);
      proceed.complete(null);
      assertThat(mark.join()).isZero();
    }
    operator.unmarkScopeMoved(SCOPE, SPLIT);
    tenants.runOnce(owner);

    assertThat(tenants.callbacks).isEqualTo(Map.of("moves/order", 1));
  }

  @Test
  void expiredLeaseOfAPooledWorker_refusesTheMark() {
    queue.enqueueAndCommit(request("order"));
    connectWorker();
    database.execute(
        """
        UPDATE durable.dispatch SET state = 'leased', lease_expires_at = now(), lease_owner = (SELECT worker_id FROM durable.worker)
        """);
    assertRefused(Problem.SCOPE_RUNNING, () -> operator.markScopeMoved(SCOPE, SPLIT));

    database.execute("UPDATE durable.worker SET stopped_at = now()");
    assertThat(operator.markScopeMoved(SCOPE, SPLIT)).isOne();
  }

  @Test
  void secondSilentSenderOfAJob_refusesTheMarkUntilALaterHeartbeatOmitsTheJob() {
    queue.enqueueAndCommit(request("order"));
    connectWorker();
    database.executeWithoutTriggers(
        """
        UPDATE durable.dispatch SET lease_generation = 2, attempt = 2;
        INSERT INTO durable.permit (granted_at, settled_at, scope_key, lease_generation, attempt, epoch_no, work_id, lease_owner, state, report, revision, code)
          SELECT now(), heartbeat_at, scope_key, n, n, 1, work_id, CASE n WHEN 1 THEN gen_random_uuid() ELSE worker_id END,
            'unresolved', 'unanswered', n, 'lease_expired'
          FROM durable.dispatch, durable.worker, generate_series(1, 2) n
        """);

    assertAwaitsAHeartbeatWithoutTheJob();
  }

  @ParameterizedTest
  @ValueSource(strings = {"failover", "rotation"})
  void attemptThatTheStoreMayHaveLost_refusesTheMarkUntilALaterHeartbeatOmitsTheJob(String loss) {
    queue.enqueueAndCommit(request("order"));
    if (loss.equals("rotation")) {
      WorkStore.of(owner).rotateEpoch(AuditInfo.reason("restore").actor("olga"), TIMEOUT);
    } else {
      database.executeWithoutTriggers("UPDATE durable.server SET timeline = 0");
      queue.scope("other").enqueueAndCommit(request("records-the-failover"));
    }
    connectWorker();
    database.execute(
        """
        UPDATE durable.worker SET heartbeat_at = greatest(
          (SELECT max(detected_at) FROM durable.failover), (SELECT max(activated_at) FROM durable.epoch))
        """);

    assertAwaitsAHeartbeatWithoutTheJob();
  }

  @Test
  void overdueAttempt_refusesTheMarkUnlessItsJobIsInAnotherScope() {
    queue.enqueueAndCommit(request("finished"));
    queue.cancel(CHARGE, "finished");
    queue.scope("other").enqueueAndCommit(request("other"));
    connectWorker();

    listAsOverdue("finished");
    assertMarkIsRefused();
    database.execute("UPDATE durable.worker SET overdue_jobs = ARRAY [gen_random_uuid()]");
    assertMarkIsRefused(); // A failover has lost the job, so its scope is unknown.

    listAsOverdue("other");
    assertThat(operator.markScopeMoved(SCOPE, SPLIT)).isZero();
  }

  private void assertAwaitsAHeartbeatWithoutTheJob() {
    assertMarkIsRefused();
    database.execute("UPDATE durable.worker SET heartbeat_at = now() + interval '1 hour'");
    listAsOverdue("order");
    assertMarkIsRefused();

    database.execute("UPDATE durable.worker SET overdue_jobs = NULL");
    assertThat(operator.markScopeMoved(SCOPE, SPLIT)).isOne();
  }

  private void assertMarkIsRefused() {
    assertRefused(Problem.SCOPE_RUNNING, () -> operator.dryRun().markScopeMoved(SCOPE, SPLIT));
    assertRefused(Problem.SCOPE_RUNNING, () -> operator.markScopeMoved(SCOPE, SPLIT));
  }

  /** Registers a worker behind a pooler, which counts as connected because of its heartbeat. */
  private void connectWorker() {
    database.execute(
        """
        INSERT INTO durable.worker (worker_id, display_name, epoch, pooled, heartbeat_interval)
          SELECT gen_random_uuid(), 'pooled', active_epoch, true, '1 hour' FROM durable.store
        """);
  }

  private void listAsOverdue(String key) {
    database.execute(
        "UPDATE durable.worker SET overdue_jobs = ARRAY(SELECT provider_key FROM durable.work WHERE idempotency_key = '%s')"
            .formatted(key));
  }

  @Test
  void callbackThatEnqueues_doesNotFailTheMark() throws Exception {
    queue.enqueueAndCommit(request("order"));
    queue.cancel(CHARGE, "order");
    try (Connection callback = database.superuser().getConnection();
        var statement = callback.createStatement()) {
      callback.setAutoCommit(false);
      statement.execute("DELETE FROM durable.completion_event");
      var mark = CompletableFuture.supplyAsync(() -> operator.markScopeMoved(SCOPE, SPLIT));
      Waits.untilWaiting(database, 1);
      try {
        queue.in(callback).enqueue(request("receipt"));
      } catch (RuntimeException e) {
        callback.rollback(); // either side can be the victim of the deadlock, and callbacks are
        // repeated
      }
      callback.commit();
      mark.join();
      assertThat(operator.scopes()).extracting(ScopeView::state).containsExactly(ScopeState.MOVED);
    }
  }

  @Test
  void rotationWhileMoved_countsOnceTheScopeIsBack() {
    queue.enqueueAndCommit(request("order"));
    operator.markScopeMoved(SCOPE, SPLIT);
    WorkStore.of(owner).rotateEpoch(AuditInfo.reason("restore").actor("olga"), TIMEOUT);
    assertThat(operator.failovers().ambiguousJobs()).isEmpty();

    operator.unmarkScopeMoved(SCOPE, SPLIT);

    assertThat(operator.failovers().ambiguousJobs()).containsEntry(1, 1L);
  }

  @Test
  void disabledScope_canMoveAndStaysDisabled() {
    queue.enqueueAndCommit(request("order"));
    operator.disableScope(SCOPE, SPLIT);

    operator.markScopeMoved(SCOPE, SPLIT);
    tenants.runOnce(owner);
    assertThat(tenants.callbacks).isEmpty();

    operator.unmarkScopeMoved(SCOPE, SPLIT);
    tenants.runOnce(owner);
    assertThat(tenants.callbacks).isEqualTo(Map.of("moves/order", 1));
    assertRefused(Problem.SCOPE_DISABLED, () -> queue.enqueueAndCommit(request("other")));
  }

  @Test
  void erasedScope_neverAcceptsItsForgottenKeys() {
    tenants.fill(owner, SCOPE);
    operator.markScopeMoved(SCOPE, SPLIT);

    assertThat(
            WorkStore.of(database.retention())
                .eraseScope(SCOPE, AuditInfo.reason("split").actor("olga")))
        .isEqualTo(11);

    assertRefused(Problem.INVALID_REQUEST, () -> operator.unmarkScopeMoved(SCOPE, SPLIT));
    assertRefused(Problem.SCOPE_MOVED, () -> queue.enqueueAndCommit(request("succeeded")));
    assertThat(WorkStore.of(owner).check()).isEmpty();
  }

  /** Returns all rows of the scope, from every table that has a scope key. */
  private String rows() {
    DSLContext db = DSL.using(database.superuser(), SQLDialect.POSTGRES);
    String query =
        db.fetchSingle(
                """
            SELECT string_agg(format('SELECT t::text FROM durable.%I t WHERE scope_key = %s', name, durable.scope_key('moves')), ' UNION ALL ')
            FROM unnest(durable.tables_with('scope_key')) AS name
            """)
            .get(0, String.class);
    return String.join("\n", db.fetch(query + " ORDER BY 1").getValues(0, String.class));
  }
}
