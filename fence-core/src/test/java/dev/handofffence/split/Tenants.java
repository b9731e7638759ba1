package dev.handofffence.split;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.Problem;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * An application with several tenants, and a provider that does not recognize a repeated request.
 */
final class Tenants {

  static final AuditInfo SPLIT = AuditInfo.reason("split").actor("olga");
  static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration DAY = Duration.ofDays(1);

  static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, MANUAL_RESOLUTION)
          .retryPolicy(RetryPolicy.during(Duration.ofDays(9)).backoff(DAY, DAY));

  /** The jobs of {@link #fill} that end with a charge. Each name is a job's payload. */
  static final List<String> CHARGED =
      List.of(
          "succeeded",
          "pending",
          "ambiguous",
          "blocked",
          "retrying",
          "delayed",
          "queued",
          "leased",
          "scheduled");

  static final List<String> NOT_CHARGED = List.of("failed", "canceled", "awaits-callback");

  /** The provider's ledger: the number of charges by "scope/payload". */
  final Map<String, Integer> charges = new ConcurrentSkipListMap<>();

  final Map<String, Integer> callbacks = new ConcurrentSkipListMap<>();
  volatile Consumer<String> onCharge = name -> {};
  volatile Consumer<String> onCallback = name -> {};
  private final Set<String> tried = ConcurrentHashMap.newKeySet();

  static WorkRequest<String, String> request(String name) {
    return CHARGE.request(name, name);
  }

  Worker.Builder worker(DataSource database) {
    return Worker.builder(WorkQueue.of(DSL.using(database, SQLDialect.POSTGRES)))
        .register(
            WorkDefinition.of(CHARGE)
                .alwaysAuthorized()
                .send(job -> charge(job.scope() + "/" + job.payload(), job.payload()))
                .onCompletion(
                    (tx, job) -> {
                      onCallback.accept(job.payload());
                      callbacks.merge(job.scope() + "/" + job.payload(), 1, Integer::sum);
                    }));
  }

  private WorkExit<String> charge(String order, String kind) {
    if (kind.equals("failed")) {
      return WorkExit.rejected("declined");
    } else if (kind.equals("retrying") && tried.add(order)) {
      return WorkExit.retryBeforeEffect("unavailable");
    }
    charges.merge(order, 1, Integer::sum);
    onCharge.accept(kind);
    return switch (kind) {
      case "pending" -> WorkExit.pending(order, DAY);
      case "ambiguous" -> WorkExit.ambiguous("timeout");
      default -> WorkExit.succeeded("paid");
    };
  }

  void runOnce(DataSource database) {
    worker(database).runOnce(100, TIMEOUT);
  }

  /** Gives each scope a job in every state and a schedule with a due run, and pauses it. */
  void fill(DataSource database, String... scopes) {
    WorkOperator operator = WorkOperator.of(database);
    WorkQueue queue = WorkQueue.of(DSL.using(database, SQLDialect.POSTGRES));
    for (String scope : scopes) {
      queue
          .scope(scope)
          .enqueueAllAndCommit(
              List.of(
                  request("succeeded"),
                  request("failed"),
                  request("pending").orderingKey("card"),
                  request("blocked").orderingKey("card"),
                  request("ambiguous"),
                  request("retrying"),
                  request("delayed").delay(DAY),
                  request("canceled").delay(DAY),
                  request("awaits-callback").delay(DAY)));
      queue.scope(scope).cancel(CHARGE, "canceled");
    }
    runOnce(database);
    for (String scope : scopes) {
      operator.flow().pause(FlowTarget.ofScope(scope), SPLIT);
      queue.scope(scope).enqueueAllAndCommit(List.of(request("queued"), request("leased")));
      queue.scope(scope).cancel(CHARGE, "awaits-callback");
      queue
          .scope(scope)
          .schedule(
              Schedule.every(Duration.ofDays(300), CHARGE.request("invoice", "scheduled"))
                  .startingAt(Instant.now().plus(DAY)));
      operator.schedules().runNow(scope, "invoice", SPLIT);
    }
    // A worker claimed these jobs and died before their handoffs.
    sql(
        database,
        """
        WITH claimed AS (
          UPDATE durable.dispatch
          SET state = 'leased', lease_owner = gen_random_uuid(), lease_generation = 1, attempt = 1, revision = 2,
            leased_at = now(), lease_expires_at = now()
          WHERE work_id IN (SELECT work_id FROM durable.work WHERE idempotency_key = 'leased') RETURNING *)
        INSERT INTO durable.permit (granted_at, scope_key, lease_generation, attempt, epoch_no, work_id, lease_owner)
        SELECT leased_at, scope_key, 1, 1, 1, work_id, lease_owner FROM claimed
        """);
  }

  /**
   * Does what the jobs of {@link #fill} wait for, and waits until running workers have finished
   * them.
   */
  void finish(DataSource database, String scope) {
    WorkOperator operator = WorkOperator.of(database);
    WorkQueue queue = WorkQueue.of(DSL.using(database, SQLDialect.POSTGRES)).scope(scope);
    WorkFilter jobs = WorkFilter.all().scope(scope);
    operator.flow().resume(FlowTarget.ofScope(scope), SPLIT);
    assertThat(queue.reportOutcome(CHARGE, scope + "/pending", Evidence.applied("paid")))
        .isNotEqualTo(OutcomeStatus.NOT_FOUND);
    assertThat(
            operator.resolve(jobs.key("ambiguous"), Evidence.applied("\"paid\""), SPLIT).refused())
        .isEmpty();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              for (String key : List.of("retrying", "delayed", "leased")) {
                queue.reschedule(CHARGE, key, Instant.now());
              }
              assertThat(callbacks.keySet())
                  .filteredOn(name -> name.startsWith(scope + "/"))
                  .hasSize(CHARGED.size() + NOT_CHARGED.size());
            });
  }

  static void sql(DataSource database, String sql) {
    DSL.using(database, SQLDialect.POSTGRES).execute(sql);
  }

  static void assertRefused(Problem problem, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            FenceException.class, e -> assertThat(e.problem()).isEqualTo(problem));
  }
}
