package dev.handofffence.test.soak;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.Outcome;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import dev.handofffence.test.soak.Operation.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An operator who reports only what the providers' records show, but is otherwise careless. The
 * operator retries jobs without looking, uses broad filters and confirms outdated previews.
 */
final class Operator {

  static final AuditInfo AUDIT = AuditInfo.reason("soak").actor("operator");

  private final Shop shop;
  private final Reader reader;
  private List<WorkRevision> previewed = List.of();

  Operator(Shop shop) {
    this.shop = shop;
    this.reader = new Reader(shop);
  }

  /** Cancels a job as the application or as an operator. */
  void cancel(Order order, WorkView job) {
    shop.journal.log(order, "canceled");
    shop.journal.count("cancellations");
    reader.expectSameEffect(
        order,
        "a cancellation",
        shop.random.nextBoolean()
            ? () -> shop.queue(order).cancel(order.deployment.contract(), order.key)
            : () -> shop.operator().cancel(WorkFilter.byId(job.workId()), AUDIT));
    order.tell(told -> told.withCanceled(true));
  }

  /** Retries a job. The library must refuse if that is unsafe. */
  void retry(Order order, WorkView job) {
    WorkFilter byId = WorkFilter.byId(job.workId()).includingRejected();
    WorkFilter filter = shop.random.nextInt(3) == 0 ? byId.includingCanceled() : byId;
    reader.expectSameEffect(
        order,
        "a retry",
        () -> {
          if (shop.operator().retry(filter, AUDIT).changed() > 0) {
            noteRetry(order, job, filter);
          }
        });
  }

  /**
   * Confirms the previous preview of a bulk retry, and previews the next one. The command must skip
   * the jobs that have changed in between.
   */
  void retryInBulk() {
    WorkFilter filter = WorkFilter.exactly(previewed);
    Map<Order, WorkView> before = new LinkedHashMap<>();
    shop.oracle.check();
    shop.orders().forEach(order -> shop.oracle.job(order).ifPresent(job -> before.put(order, job)));
    shop.operator().retry(filter, AUDIT);
    shop.oracle.check();
    before.forEach((order, job) -> {
      if (shop.oracle.job(order).orElseThrow().revision() != job.revision()) {
        WorkRevision revision = WorkRevision.of(job.scope(), job.workId(), job.revision());
        shop.journal.require(previewed.contains(revision), order, "retried without a preview");
        noteRetry(order, job, filter);
      }
    });
    previewed = shop.operator().dryRun().retry(WorkFilter.all(), AUDIT).preview().jobs();
  }

  private void noteRetry(Order order, WorkView job, WorkFilter filter) {
    shop.journal.log(order, "retried");
    shop.journal.count("retries");
    order.hadOperator = true;
    shop.journal.require(
        (!job.isRejected() || filter.hasRejectedOption())
            && (!order.isCanceled() || filter.hasCanceledOption()),
        order,
        "a rejected or canceled job was retried without consent");
    order.tell(told -> told.withCanceled(false).with(Told.Mark.CORRECTED, false));
    if (job.state().isTerminal()) {
      shop.oracle.ordering.remove(order);
    }
  }

  /** Tries "ruled out" if a lookup has reported an operation that is still processing. */
  void contradictPendingLookup(Order order, WorkView job) {
    Set<String> reported = order.told().map(Told::processing).orElse(Set.of());
    if (order.records.with(Status.PROCESSING).stream()
        .anyMatch(it -> reported.contains(it.reference))) {
      shop.journal.countOnce(order, "jobs that a lookup found processing");
      CommandResult result =
          shop.operator()
              .dryRun()
              .resolve(WorkFilter.byId(job.workId()), Evidence.ruledOut(), AUDIT);
      shop.journal.require(result.changed() == 0, order, "a pending operation can be ruled out");
    }
  }

  /** Looks up an order at every provider, and resolves its job if that has been decided. */
  void resolve(Order order, WorkView job) {
    if (!canLookUp(order) || job.state() == WorkState.LEASED) {
      return;
    }
    Optional<Effect> read =
        reader.readsNext() ? Optional.of(reader.read(order).work().effect()) : Optional.empty();
    Evidence<String> finding =
        awaitsNameInVain(order, job) ? Outcome.rejected("declined") : lookUp(order);
    CommandResult result = shop.operator().resolve(WorkFilter.byId(job.workId()), finding, AUDIT);
    note(order, "resolutions", finding, result);
    boolean wasUnknown = !result.refused().containsKey(Problem.NOT_AMBIGUOUS);
    shop.journal.require(
        read.map(effect -> effect == Effect.UNKNOWN ? wasUnknown : result.changed() == 0)
            .orElse(true),
        order,
        "a resolution disagrees with the effect that was read");
  }

  /**
   * Resolves the jobs whose lost attempts the providers' records show, and releases all other
   * suspended jobs. The library must refuse those that have an unanswered attempt of their own.
   */
  void releaseWithoutRecord() {
    List<WorkRevision> others = new ArrayList<>();
    for (Order order : shop.oracle.openOrders()) {
      WorkView job = shop.oracle.job(order).orElseThrow();
      if (job.state() != WorkState.SUSPENDED || order.runningAttempts.get() > 0) {
        continue;
      }
      if (!order.hasLostAttempt || order.records.live().isEmpty()) {
        others.add(WorkRevision.of(job.scope(), job.workId(), job.revision()));
      } else if (!order.deployment.reconciles()) {
        resolve(order, job);
      }
    }
    shop.journal.log("the operator releases jobs without a record");
    CommandResult result = shop.operator().failovers().release(WorkFilter.exactly(others), AUDIT);
    shop.journal.count("jobs released without a record", result.changed());
  }

  /** Withdraws the effect of a job whose reversal the provider has not reported. */
  void correct(Order order, WorkView job) {
    if (!canLookUp(order)) {
      return;
    }
    Evidence<String> finding = lookUp(order);
    CommandResult result = shop.operator().correct(WorkFilter.byId(job.workId()), finding, AUDIT);
    note(order, "corrections", finding, result);
    if (result.changed() > 0 && finding.reference().isEmpty()) {
      order.mark(Told.Mark.CORRECTED, true);
      shop.journal.require(
          reader.read(order).work().effect() == Effect.NO, order, "a correction failed");
    }
  }

  /** docs/guides/reconcilers.md tells operators to wait for a worker that may still send. */
  private static boolean canLookUp(Order order) {
    return order.runningAttempts.get() == 0 && !order.records.has(Status.PROCESSING);
  }

  private void note(Order order, String commands, Evidence<String> finding, CommandResult result) {
    String reference = finding.reference().orElse("");
    shop.journal.log(order, "%s: %s %s, %s".formatted(commands, finding, reference, result));
    if (result.changed() > 0) {
      shop.journal.count(commands);
      order.hadOperator = true;
      shop.repeats.noteDecision(order);
      order.records.with(Status.REVERSED).stream()
          .filter(operation -> operation.reference.equals(reference))
          .forEach(operation -> order.tell(told -> told.withReversal(operation)));
    }
  }

  /** The runbook rejects such a job without a reference, which a random finding may never do. */
  private static boolean awaitsNameInVain(Order order, WorkView job) {
    return job.suspendReason().equals(Optional.of(SuspendReason.AWAITING_OUTCOME))
        && !order.namesOperations
        && !order.isPaid()
        && !order.records.all().isEmpty();
  }

  /** Returns one of the true statements about an order. */
  private Evidence<String> lookUp(Order order) {
    List<Operation> operations = order.isPaid() ? order.records.live() : order.records.all();
    if (operations.isEmpty() || (!order.isPaid() && order.random.nextInt(3) > 0)) {
      return Evidence.ruledOut();
    }
    Operation operation = Shop.pick(operations, order.random);
    return order.namesOperations || order.random.nextBoolean()
        ? operation.outcome().reference(operation.reference)
        : operation.outcome();
  }
}
