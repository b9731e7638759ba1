package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.WORK_STATE;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toSet;

import dev.handofffence.Problem;
import dev.handofffence.internal.command.CommandBatch;
import dev.handofffence.internal.command.CommandSpec;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.Lookup;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.reconcile.SendersSql;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkStatus;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Refuses an operator's finding that no request had an effect if it comes too early (protocol
 * section 7). It reads before the jobs are locked. That is safe, because a new attempt changes a
 * job's revision.
 *
 * @param recovering the jobs that the command skips because they have a next automatic step
 */
record NotAppliedCheck(Set<UUID> recovering, Map<UUID, List<Lookup.Sender>> senders)
    implements CommandBatch.Check {
  private static final Script READ =
      Script.of(ScopedSql.USE_SCOPE, BulkCommandSql.STATUSES, BulkCommandSql.SENDERS);

  /** Returns the check for a command on the bound jobs. */
  static CommandBatch.Check of(OperatorContext context, CommandSpec spec, Binds jobs) {
    boolean rulesOutRequests =
        spec.cause() instanceof Cause.Release
            || (spec.cause() instanceof Cause.Resolved resolved
                && resolved.fact().rulesOutRequests());
    if (!rulesOutRequests) {
      return job -> null;
    }
    WorkFilter filter = spec.filter();
    boolean isBulk = filter.jobs().map(named -> named.size() > 1).orElse(!filter.namesJobs());
    Results results = context.query(READ, jobs);
    return new NotAppliedCheck(
        results.of(BulkCommandSql.STATUSES).stream()
            .filter(row -> isBulk && isRecovering(row))
            .map(row -> row.get(WORK_STATE.WORK_ID))
            .collect(toSet()),
        results.of(BulkCommandSql.SENDERS).stream()
            .collect(
                groupingBy(
                    row -> row.get(WORK_STATE.WORK_ID), mapping(SendersSql::sender, toList()))));
  }

  private static boolean isRecovering(Row job) {
    String status = job.get(WORK_STATE.STATUS);
    return status != null
        && !Enums.of(WorkStatus.class, status).state().isTerminal()
        && !job.get(WORK_STATE.NEEDS_ATTENTION);
  }

  @Override
  public @Nullable Problem refusal(Job job) {
    if (Lookup.awaitsSender(job, senders.getOrDefault(job.id(), List.of()))) {
      return Problem.SENDER_AWAITED;
    }
    return recovering.contains(job.id()) ? Problem.RECOVERING : null;
  }
}
