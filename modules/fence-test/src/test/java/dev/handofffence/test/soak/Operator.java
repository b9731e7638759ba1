package dev.handofffence.test.soak;

import dev.handofffence.Evidence;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Simulates a careless operator in the soak test. The operator resolves ambiguous jobs correctly,
 * using the provider's ledger. However, the operator also retries jobs with overly broad filters,
 * and confirms bulk commands whose preview is out of date. A preview is the list of jobs that a dry
 * run of the command returned.
 */
final class Operator {

  static final AuditInfo AUDIT = AuditInfo.reason("soak").actor("operator");

  /** The keys of the jobs that this operator has retried. */
  final Set<String> retried = new HashSet<>();

  private final Shop shop;
  private final Oracle oracle;
  private List<WorkRevision> previewed = List.of();

  Operator(Shop shop) {
    this.shop = shop;
    this.oracle = new Oracle(shop);
  }

  void runRandomCommand() {
    switch (shop.random.nextInt(6)) {
      case 0 -> retryAll(randomFilter());
      case 1 -> preview(randomFilter());
      case 2 -> confirmPreview();
      case 3 ->
          shop.jobs().values().stream()
              .filter(job -> shop.random.nextBoolean())
              .forEach(this::retry);
      default ->
          shop.jobs().values().stream()
              .filter(job -> shop.random.nextBoolean())
              .forEach(this::resolve);
    }
  }

  private WorkFilter randomFilter() {
    return shop.pickRandom(
        List.of(
            WorkFilter.all(),
            WorkFilter.byState(WorkState.READY),
            WorkFilter.byState(WorkState.SUSPENDED),
            WorkFilter.byState(WorkState.FAILED)));
  }

  void retryAll(WorkFilter filter) {
    for (WorkView job : changedBy(() -> shop.operator.retry(filter, AUDIT))) {
      oracle.require(
          !job.rejected(), shop.order(job.key()), "a bulk retry included a rejected job");
      recordRetry(job);
    }
  }

  /**
   * Runs the bulk commands retry, cancel and resolve as dry runs and checks that they change
   * nothing. Saves the preview of the retry for {@link #confirmPreview}.
   */
  void preview(WorkFilter filter) {
    WorkOperator dryRun = shop.operator.dryRun();
    Runnable commands =
        () -> {
          previewed = dryRun.retry(filter, AUDIT).preview().jobs();
          dryRun.cancel(filter, AUDIT);
          dryRun.resolve(filter, Evidence.notApplied(), AUDIT);
        };
    changedBy(commands)
        .forEach(job -> oracle.require(false, shop.order(job.key()), "changed by a dry run"));
  }

  /**
   * Retries the jobs in the last preview, and checks that the command skips any job that has
   * changed since then.
   */
  void confirmPreview() {
    for (WorkView job :
        changedBy(() -> shop.operator.retry(WorkFilter.exactly(previewed), AUDIT))) {
      oracle.require(
          previewed.contains(new WorkRevision(job.scope(), job.workId(), job.revision())),
          shop.order(job.key()),
          "retried although this revision was not in the preview");
      recordRetry(job);
    }
  }

  /**
   * Retries one job without checking the provider's ledger. The library must refuse a retry that is
   * unsafe.
   */
  void retry(WorkView job) {
    Order order = shop.order(job.key());
    if (job.state() != WorkState.SUCCEEDED
        && order.chargesAtCancellation.isEmpty()
        && shop.now.compareTo(order.startTime) >= 0
        && shop.operator.retry(WorkFilter.byId(job.workId()), AUDIT).changed() > 0) {
      recordRetry(job);
    }
  }

  void resolve(WorkView job) {
    if (job.ambiguous()) {
      Evidence<String> evidence = shop.order(job.key()).lookUp(job.providerKey());
      CommandResult result =
          shop.operator.resolve(
              WorkFilter.byId(job.workId()).withRevision(job.revision()), evidence, AUDIT);
      shop.log(job.key() + " is resolved as " + evidence + ": " + result);
      shop.count("operator resolutions", result.changed());
    }
  }

  private void recordRetry(WorkView job) {
    shop.log(job.key() + " is retried from " + job.state());
    shop.count("operator retries", 1);
    retried.add(job.key());
    shop.order(job.key()).retried = true;
  }

  /** Runs a command and returns the jobs that it changed, as they were before the command. */
  private List<WorkView> changedBy(Runnable command) {
    Map<String, WorkView> before = shop.jobs();
    command.run();
    Map<String, WorkView> after = shop.jobs();
    return before.values().stream()
        .filter(job -> after.getOrDefault(job.key(), job).revision() != job.revision())
        .toList();
  }
}
