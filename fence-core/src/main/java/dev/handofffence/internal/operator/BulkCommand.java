package dev.handofffence.internal.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.operator.SearchSql.Source;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/** Applies one command to any number of jobs, in one transaction per batch. Not thread-safe. */
final class BulkCommand {

  private static final int BATCH_SIZE = 500;

  private final OperatorContext context;
  private final StoreIdentity store;
  private final CommandSpec spec;
  private final AuditInfo audit;
  private final WorkFilter filter;

  private final List<WorkRevision> previewed = new ArrayList<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private CommandResult total = CommandResult.of(0, Map.of());

  BulkCommand(
      OperatorContext context,
      StoreIdentity store,
      CommandSpec spec,
      AuditInfo audit,
      WorkFilter filter) {
    this.context = context;
    this.store = store;
    this.spec = spec;
    this.audit = audit;
    this.filter = filter;
  }

  CommandResult execute(List<Long[]> scopeBatches) {
    if (filter.key().isPresent() || spec.result() != null) {
      List<WorkRevision> matches = new ArrayList<>();
      select(
          scopeBatches,
          page -> {
            matches.addAll(page);
            requireAtMostOne(matches);
          });
      apply(matches);
    } else {
      select(scopeBatches, this::apply);
    }
    return total.withPreview(new Preview(previewed, counts));
  }

  private void requireAtMostOne(List<WorkRevision> matches) {
    if (matches.size() > 1) {
      throw new FenceException(
          Problem.SEVERAL_JOBS_MATCH,
          filter.key().isPresent()
              ? "the key exists in several scopes or contracts"
              : "a result can resolve only one job");
    }
  }

  private void select(List<Long[]> scopeBatches, Consumer<List<WorkRevision>> pageConsumer) {
    if (filter.jobs().isPresent()) {
      pageConsumer.accept(filter.jobs().get());
      return;
    }
    Source source = Search.source(filter, spec.defaultSource());
    for (Long[] scopes : scopeBatches) {
      Search search = new Search(context, filter, scopes, source);
      List<WorkRevision> firstPage = nextPage(search);
      if (search.isAtEnd()) {
        pageConsumer.accept(firstPage);
        continue;
      }
      for (Long scopeKey : scopes) { // large results are faster to read one scope at a time
        Search scopeSearch = new Search(context, filter, new Long[] {scopeKey}, source);
        while (!scopeSearch.isAtEnd()) {
          pageConsumer.accept(nextPage(scopeSearch));
        }
      }
    }
  }

  private static List<WorkRevision> nextPage(Search search) {
    return search.next().stream().map(BulkCommand::toRevision).toList();
  }

  private static WorkRevision toRevision(WorkView work) {
    return new WorkRevision(work.scope(), work.workId(), work.revision());
  }

  private void apply(List<WorkRevision> jobs) {
    Map<String, List<WorkRevision>> byScope = new LinkedHashMap<>();
    jobs.forEach(job -> byScope.computeIfAbsent(job.scope(), scope -> new ArrayList<>()).add(job));
    for (List<WorkRevision> scopeJobs : byScope.values()) {
      for (int from = 0; from < scopeJobs.size(); from += BATCH_SIZE) {
        int to = Math.min(from + BATCH_SIZE, scopeJobs.size());
        total = total.plus(applyOrBisect(scopeJobs.subList(from, to)));
        context.listener().accept(total);
      }
    }
  }

  /** After a lock timeout, the batch is bisected so that only the locked jobs are refused. */
  private CommandResult applyOrBisect(List<WorkRevision> jobs) {
    try {
      return applyBatch(jobs);
    } catch (FenceException e) {
      if (e.problem() != Problem.COMMAND_IN_PROGRESS) {
        throw e;
      } else if (jobs.size() == 1) {
        return CommandResult.of(0, Map.of(Problem.COMMAND_IN_PROGRESS, 1L));
      }
      int half = jobs.size() / 2;
      return applyOrBisect(jobs.subList(0, half))
          .plus(applyOrBisect(jobs.subList(half, jobs.size())));
    }
  }

  private CommandResult applyBatch(List<WorkRevision> jobs) {
    Map<UUID, OptionalLong> revisions = new LinkedHashMap<>();
    jobs.forEach(job -> revisions.put(job.workId(), revision(job)));
    CommandBatch batch = new CommandBatch(store, spec, audit, jobs.get(0).scope(), revisions);
    return context.dryRun()
        ? batch.dryRun(context.dataSource(), this::preview)
        : batch.execute(context.dataSource());
  }

  private void preview(LockedWork work) {
    WorkView view = work.view();
    String state = WorkStatusSql.text(view.status());
    String label = String.join(" ", view.contractName(), state, view.code().orElse(""));
    previewed.add(toRevision(view));
    counts.merge(label.strip(), 1L, Long::sum);
  }

  /**
   * Returns the revision that the job must still have. A job selected by state or code may stop
   * matching before it is locked. A job selected by ID or key can be canceled at any revision.
   */
  private OptionalLong revision(WorkRevision work) {
    if (filter.revision().isPresent()) {
      return OptionalLong.of(filter.revision().get());
    }
    boolean isByIdOrKey = filter.workId().isPresent() || filter.key().isPresent();
    return isByIdOrKey && !spec.checksRevision()
        ? OptionalLong.empty()
        : OptionalLong.of(work.revision());
  }
}
