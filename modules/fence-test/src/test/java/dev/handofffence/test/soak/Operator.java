package dev.handofffence.test.soak;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Simulates a careless operator in the soak test. The operator resolves ambiguous jobs correctly,
 * using the provider's ledger. However, the operator also retries jobs with overly broad filters,
 * and confirms bulk commands whose preview is out of date. A preview is the list of jobs that a dry
 * run of the command returned.
 */
final class Operator {

  static final AuditInfo AUDIT = AuditInfo.reason("soak").actor("operator");

  private final Shop shop;
  private final Oracle oracle;
  private List<WorkRevision> previewed = List.of();

  Operator(Shop shop) {
    this.shop = shop;
    this.oracle = new Oracle(shop);
  }

  void runRandomCommand() {
    switch (shop.random.nextInt(9)) {
      case 0 -> retryAll(withRandomOptions(randomFilter()));
      case 1 -> preview(randomFilter());
      case 2 -> confirmPreview();
      case 3 -> cancelAll(randomFilter().withContract(shop.pickRandom(shop.deployments).name));
      case 4 -> resolveAll();
      case 5, 6 ->
          someJobs().forEach(job -> retry(job, withRandomOptions(WorkFilter.byId(job.workId()))));
      default -> someJobs().forEach(this::resolve);
    }
  }

  private List<WorkView> someJobs() {
    return shop.jobs().values().stream().filter(job -> shop.random.nextBoolean()).toList();
  }

  private WorkFilter randomFilter() {
    return shop.pickRandom(
        List.of(
            WorkFilter.all(),
            WorkFilter.all().withEffect(Effect.UNKNOWN),
            WorkFilter.byState(WorkState.READY),
            WorkFilter.byState(WorkState.SUSPENDED),
            WorkFilter.byState(WorkState.CANCELED),
            WorkFilter.byState(WorkState.FAILED)));
  }

  private WorkFilter withRandomOptions(WorkFilter filter) {
    WorkFilter chosen = shop.random.nextBoolean() ? filter.includingRejected() : filter;
    return shop.random.nextInt(4) == 0 ? chosen.includingCanceled() : chosen;
  }

  void retryAll(WorkFilter filter) {
    changedBy(() -> shop.operator.retry(filter, AUDIT)).forEach(job -> recordRetry(job, filter));
  }

  private void cancelAll(WorkFilter filter) {
    List<WorkView> jobs = shop.operator.list(filter, 1_000);
    shop.operator.cancel(filter, AUDIT);
    for (WorkView job : jobs) {
      shop.log(job.key() + " is canceled in bulk while " + job.state());
      shop.count("cancellations, " + job.state(), 1);
      shop.order(job).canceled = true;
    }
  }

  /**
   * Declares in bulk that jobs had no effect. The operator has looked for the charges of unanswered
   * requests, but overlooks the jobs that wait for a webhook. The library must refuse those.
   */
  void resolveAll() {
    List<WorkRevision> jobs =
        shop.jobs().values().stream()
            .filter(job -> !shop.order(job).isLive() || awaitsWebhook(job))
            .map(Operator::revision)
            .toList();
    Runnable command =
        () -> shop.operator.resolve(WorkFilter.exactly(jobs), Evidence.notApplied(), AUDIT);
    for (WorkView job : changedBy(command)) {
      shop.log(job.key() + " is resolved in bulk");
      shop.count("operator resolutions in bulk", 1);
      shop.order(job).countEmptyLookup();
    }
  }

  private static boolean awaitsWebhook(WorkView job) {
    return job.state() == WorkState.PENDING
        || job.suspendReason().equals(Optional.of(SuspendReason.AWAITING_OUTCOME));
  }

  private static WorkRevision revision(WorkView job) {
    return WorkRevision.of(job.scope(), job.workId(), job.revision());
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
        .forEach(job -> oracle.require(false, shop.order(job), "changed by a dry run"));
  }

  /**
   * Retries the jobs in the last preview, and checks that the command skips any job that has
   * changed since then.
   */
  void confirmPreview() {
    WorkFilter filter = WorkFilter.exactly(previewed);
    for (WorkView job : changedBy(() -> shop.operator.retry(filter, AUDIT))) {
      oracle.require(
          previewed.contains(revision(job)),
          shop.order(job),
          "retried although this revision was not in the preview");
      recordRetry(job, filter);
    }
  }

  /**
   * Retries one job without checking the provider's ledger. The library must refuse a retry that is
   * unsafe.
   */
  void retry(WorkView job) {
    retry(job, WorkFilter.byId(job.workId()).includingRejected());
  }

  private void retry(WorkView job, WorkFilter filter) {
    if (job.state() != WorkState.SUCCEEDED
        && shop.now.compareTo(shop.order(job).startTime) >= 0
        && shop.operator.retry(filter, AUDIT).changed() > 0) {
      recordRetry(job, filter);
    }
  }

  /** Looks up the operation that the job shows or else its provider key, and resolves the job. */
  void resolve(WorkView job) {
    if (job.effect() != Effect.UNKNOWN || job.state() == WorkState.LEASED) {
      return;
    }
    Optional<String> reference = shop.operator.details(job).reference();
    Evidence<String> evidence = shop.order(job).lookUp(job.providerKey(), reference);
    if (!evidence.isUnknown()) {
      CommandResult result =
          shop.operator.resolve(
              WorkFilter.byId(job.workId()).withRevision(job.revision()), evidence, AUDIT);
      shop.log(
          "%s is resolved by %s as %s: %s"
              .formatted(job.key(), reference.orElse("key"), evidence, result));
      shop.count("operator resolutions", result.changed());
    }
  }

  private void recordRetry(WorkView job, WorkFilter filter) {
    Order order = shop.order(job);
    shop.log(job.key() + " is retried from " + job.state());
    shop.count(order.canceled ? "operator retries of canceled jobs" : "operator retries", 1);
    oracle.require(
        !job.rejected() || filter.includesRejected(), order, "a rejected job was retried");
    oracle.require(
        !order.canceled || filter.includesCanceled(), order, "a canceled job was retried");
    order.canceled = false;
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
