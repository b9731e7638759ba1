package dev.handofffence.soak;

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
 * The operators. They decide by what is true: an effect that the provider knows was applied. It was
 * not, and cannot be any more, when every worker that handed the Work off is dead. Otherwise the
 * Work stays undecided, since a worker may be about to send.
 */
final class Operators {

  private static final String WHO = "desk";

  private final Stage stage;
  private final Fleet fleet;

  Operators(Stage stage, Fleet fleet) {
    this.stage = stage;
    this.fleet = fleet;
  }

  /** Releases and decides what can be; returns how many decisions changed something. */
  int decideAll() {
    WorkOperator operator = stage.operator();
    AuditInfo release = decision("release");
    long changed =
        Retries.ask(() -> operator.releaseAfterRestore(WorkFilter.all(), release)).changed();
    for (ScopeView scope : Retries.ask(operator::scopes)) {
      WorkFilter suspended = WorkFilter.byState(WorkState.SUSPENDED).withScope(scope.scope());
      for (WorkView work : Retries.ask(() -> operator.list(suspended, 1_000))) {
        changed += decide(operator, work) ? 1 : 0;
      }
    }
    return (int) changed;
  }

  /** Lets Work run again that has ended as failed; each end is told. */
  void retryFailed(String scope) {
    AuditInfo again = decision("wanted after all");
    WorkFilter failed = WorkFilter.byState(WorkState.FAILED).withScope(scope);
    Retries.ask(() -> stage.operator().retry(failed, again));
  }

  private boolean decide(WorkOperator operator, WorkView work) {
    if (stage.provider.calls(work.workId()) > 0) {
      return isDone(work, (only, why) -> operator.resolve(only, Evidence.applied("seen"), why));
    } else if (!canBeSent(work)) {
      return isDone(work, (only, why) -> operator.resolve(only, Evidence.notApplied(), why))
          || goOn(operator, work);
    }
    return isRepeatable(work) && isDone(work, operator::retry);
  }

  /** Nothing is in doubt about it: try again, or end it where it is not wanted any more. */
  private boolean goOn(WorkOperator operator, WorkView work) {
    AuditInfo unwanted = decision("unwanted");
    return isDone(work, operator::retry) || Retries.ask(() -> stage.cancel(only(work), unwanted));
  }

  /** Whether a worker that is alive has committed a handoff of the Work. */
  private boolean canBeSent(WorkView work) {
    String workers =
        Retries.ask(
            () ->
                stage.database.queryValue(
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
    return Retries.ask(() -> decide.apply(looked, decision)).changed() > 0;
  }

  private static WorkFilter only(WorkView work) {
    return WorkFilter.byId(work.workId()).withScope(work.scope());
  }

  /** Has an id, so that repeating it after an outage decides nothing twice. */
  private static AuditInfo decision(String why) {
    return AuditInfo.reason(why).actor(WHO).commandId(WHO + '-' + UUID.randomUUID());
  }
}
