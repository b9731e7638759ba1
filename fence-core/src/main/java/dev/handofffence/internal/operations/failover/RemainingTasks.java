package dev.handofffence.internal.operations.failover;

import static dev.handofffence.internal.store.ScopedSql.ROW_COUNT;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.RecoveryTask;
import dev.handofffence.operator.RecoveryTask.Kind;
import dev.handofffence.operator.SearchResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.tools.WorkCount;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Counts the jobs, pauses, callbacks and conflicts that remain to be dealt with after a failover.
 * Call {@link #list} only once per instance.
 */
final class RemainingTasks {
  private final OperatorContext context;
  private final WorkOperator operator;
  private final List<RecoveryTask> tasks = new ArrayList<>();

  RemainingTasks(OperatorContext context, WorkOperator operator) {
    this.context = context;
    this.operator = operator;
  }

  List<RecoveryTask> list() {
    addUnfinishedJobs();
    addFinishedJobs();
    add(Kind.PAUSES, operator.flow().pauses().size());
    add(
        Kind.CALLBACKS,
        context
            .queryAllScopes(FailoverSql.COUNT_CALLBACKS)
            .mapToLong(row -> row.get(ROW_COUNT))
            .sum());
    add(
        Kind.CONFLICTS,
        operator.conflicts().size() + operator.settlements().foreignOperations().size());
    return tasks.stream().sorted(Comparator.comparing(RecoveryTask::kind)).toList();
  }

  private void addUnfinishedJobs() {
    Map<String, Long> suspended = new TreeMap<>();
    Map<String, Long> backlog = new TreeMap<>();
    Map<String, Long> pending = new TreeMap<>();
    for (WorkCount jobs : operator.tools().counts()) {
      switch (jobs.status()) {
        case NEEDS_DECISION -> suspended.merge(jobs.contract(), jobs.count(), Long::sum);
        case BLOCKED, QUEUED, RUNNING, RETRYING, CHECKING ->
            backlog.merge(jobs.contract(), jobs.count(), Long::sum);
        case PENDING -> pending.merge(jobs.contract(), jobs.count(), Long::sum);
        case SCHEDULED, SUCCEEDED, FAILED, CANCELED -> {}
      }
    }
    suspended.forEach(this::addSuspendedJobs);
    backlog.forEach((contract, count) -> add(Kind.BACKLOG, contract, count));
    pending.forEach((contract, count) -> add(Kind.PENDING_JOBS, contract, count));
  }

  /**
   * Splits a contract's jobs that need a decision into two tasks: those to which a release applies,
   * and those that an operator must decide one by one. Their status does not tell them apart, so
   * this makes a dry run of the release.
   */
  private void addSuspendedJobs(String contract, long count) {
    WorkFilter jobs = WorkFilter.all().contract(contract);
    long unreleased =
        operator.dryRun().failovers().release(jobs, AuditInfo.reason("preview")).changed();
    add(Kind.UNRELEASED_JOBS, contract, unreleased);
    add(Kind.DECISIONS, contract, count - unreleased);
  }

  private void addFinishedJobs() {
    Map<String, Long> finished = new TreeMap<>();
    // After a failover, every waiting job may be unknown, and reading its facts is expensive.
    for (WorkState state : List.of(WorkState.SUCCEEDED, WorkState.FAILED, WorkState.CANCELED)) {
      WorkFilter unknown = WorkFilter.byState(state).effect(Effect.UNKNOWN);
      UUID before = null;
      do {
        SearchResult page = operator.search(unknown, OperatorContext.MAX_ROWS, before);
        page.jobs().forEach(job -> finished.merge(job.contract(), 1L, Long::sum));
        before = page.next().orElse(null);
      } while (before != null);
    }
    finished.forEach((contract, count) -> add(Kind.FINISHED_JOBS, contract, count));
  }

  private void add(Kind kind, String contract, long count) {
    if (count > 0) {
      tasks.add(new RemainingTask(kind, Optional.of(contract), count));
    }
  }

  private void add(Kind kind, long count) {
    if (count > 0) {
      tasks.add(new RemainingTask(kind, Optional.empty(), count));
    }
  }
}
