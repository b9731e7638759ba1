package dev.handofffence.internal.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/** Applies one command to any number of jobs, in one transaction per batch. */
final class BulkCommand {

  private final DataSource dataSource;
  private final StoreIdentity store;
  private final CommandSpec spec;
  private final AuditInfo audit;
  private final WorkFilter filter;
  private final boolean dryRun;

  BulkCommand(
      DataSource dataSource,
      StoreIdentity store,
      CommandSpec spec,
      AuditInfo audit,
      WorkFilter filter,
      boolean dryRun) {
    this.dataSource = dataSource;
    this.store = store;
    this.spec = spec;
    this.audit = audit;
    this.filter = filter;
    this.dryRun = dryRun;
  }

  /**
   * Applies the command to jobs of one scope. After a lock timeout, the batch is bisected so that
   * only the locked jobs are refused.
   */
  CommandResult execute(List<WorkView> jobs) {
    try {
      return executeBatch(jobs);
    } catch (FenceException e) {
      if (e.problem() != Problem.COMMAND_IN_PROGRESS) {
        throw e;
      } else if (jobs.size() == 1) {
        return CommandResult.of(0, Map.of(Problem.COMMAND_IN_PROGRESS, 1L));
      }
      int half = jobs.size() / 2;
      return execute(jobs.subList(0, half)).plus(execute(jobs.subList(half, jobs.size())));
    }
  }

  private CommandResult executeBatch(List<WorkView> jobs) {
    Map<UUID, OptionalLong> revisions =
        jobs.stream().collect(Collectors.toMap(WorkView::workId, this::revision));
    CommandBatch batch = new CommandBatch(store, spec, audit, jobs.get(0).scope(), revisions);
    return dryRun ? batch.dryRun(dataSource) : batch.execute(dataSource);
  }

  /**
   * Returns the revision that the job must still have. A job selected by state or code may stop
   * matching before it is locked. A job selected by ID or key can be canceled at any revision.
   */
  private OptionalLong revision(WorkView work) {
    if (filter.revision().isPresent()) {
      return OptionalLong.of(filter.revision().get());
    }
    boolean isNamed = filter.workId().isPresent() || filter.key().isPresent();
    return isNamed && !spec.checksRevision()
        ? OptionalLong.empty()
        : OptionalLong.of(work.revision());
  }
}
