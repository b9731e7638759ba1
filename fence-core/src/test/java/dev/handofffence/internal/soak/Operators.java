package dev.handofffence.internal.soak;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.ScopeView;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.BiFunction;

/**
 * Simulated operators. They resolve a job as applied if the provider recorded its effect, and as
 * not applied once every worker that handed it off is dead. Otherwise they wait, because a worker
 * may be about to send.
 */
final class Operators {

  private static final String WHO = "desk";

  private final SoakContext context;
  private final Fleet fleet;

  Operators(SoakContext context, Fleet fleet) {
    this.context = context;
    this.fleet = fleet;
  }

  /** Releases and resolves all eligible jobs and returns the number of changes. */
  int decideAll() {
    WorkOperator operator = context.operator();
    AuditInfo release = decision("release");
    long changed =
        Retries.retry(() -> operator.releaseAfterRestore(WorkFilter.all(), release)).changed();
    for (ScopeView scope : Retries.retry(operator::scopes)) {
      WorkFilter suspended = WorkFilter.byState(WorkState.SUSPENDED).withScope(scope.scope());
      for (WorkView work : Retries.retry(() -> operator.list(suspended, 1_000))) {
        changed += decide(operator, work) ? 1 : 0;
      }
    }
    return (int) changed;
  }

  /** Retries failed jobs, which causes another completion callback for each. */
  void retryFailed(String scope) {
    AuditInfo again = decision("wanted after all");
    WorkFilter failed = WorkFilter.byState(WorkState.FAILED).withScope(scope);
    Retries.retry(() -> context.operator().retry(failed, again));
  }

  private boolean decide(WorkOperator operator, WorkView work) {
    if (context.provider.calls(work.workId()) > 0) {
      return isDone(work, (only, why) -> operator.resolve(only, Evidence.applied("seen"), why));
    } else if (!canBeSent(work)) {
      return isDone(work, (only, why) -> operator.resolve(only, Evidence.notApplied(), why))
          || proceed(operator, work);
    }
    return isRepeatable(work) && isDone(work, operator::retry);
  }

  /** Retries or cancels a job that is not ambiguous. */
  private boolean proceed(WorkOperator operator, WorkView work) {
    AuditInfo unwanted = decision("unwanted");
    return isDone(work, operator::retry)
        || Retries.retry(() -> context.cancel(only(work), unwanted));
  }

  /** Whether a worker that is alive has committed a handoff of the job. */
  private boolean canBeSent(WorkView work) {
    String workers =
        Retries.retry(
            () ->
                context.database.queryValue(
                    "SELECT coalesce(string_agg(display_name, ' '), '') FROM app.handoff"
                        + " JOIN durable.worker USING (worker_id)"
                        + " WHERE work_id = '"
                        + work.workId()
                        + "'"));
    return Arrays.stream(workers.split(" "))
        .filter(worker -> !worker.isEmpty())
        .map(UUID::fromString)
        .anyMatch(fleet::isAlive);
  }

  private static boolean isRepeatable(WorkView work) {
    return work.providerSafety() == ProviderSafety.IDEMPOTENT
        || work.providerSafety() == ProviderSafety.PROVIDER_KEYED;
  }

  private static boolean isDone(
      WorkView work, BiFunction<WorkFilter, AuditInfo, CommandResult> decide) {
    AuditInfo decision = decision("decision");
    WorkFilter looked = only(work).withRevision(work.revision());
    return Retries.retry(() -> decide.apply(looked, decision)).changed() > 0;
  }

  private static WorkFilter only(WorkView work) {
    return WorkFilter.byId(work.workId()).withScope(work.scope());
  }

  /** The command id makes a repeat after an outage idempotent. */
  private static AuditInfo decision(String why) {
    return AuditInfo.reason(why).actor(WHO).commandId(WHO + '-' + UUID.randomUUID());
  }
}
