package dev.handofffence.test.soak;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementAdmin;
import dev.handofffence.operator.SettlementResult;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An operator who releases the jobs of a failover on the providers' records. Each record is
 * complete for the period that it names, but that period is often too short. The library must then
 * refuse, or the {@link Oracle} sees a second charge or a false {@code NO}.
 *
 * @param lostAfter when replication really stopped
 */
record Recovery(Shop shop, Instant lostAfter) {

  private static final Set<Problem> REFUSALS =
      Set.of(
          Problem.REPORT_PERIOD_TOO_SHORT,
          Problem.REPORT_LACKS_PAYMENTS,
          Problem.OPERATIONS_WITHOUT_JOB,
          Problem.CONTRACT_NOT_IN_REPORT);

  void releaseOnTheRecords() {
    // docs/operations/recovery.md has the operator wait until nothing is queued.
    shop.resumeStalledWorkers();
    Instant from = shop.failovers.latest().reportFrom().orElseThrow();
    for (Deployment deployment : shop.deployments) {
      if (shop.random.nextBoolean() && from.isBefore(lostAfter)) {
        release(deployment, from, lostAfter);
      }
      release(deployment, from, shop.now());
    }
  }

  private void release(Deployment deployment, Instant from, Instant to) {
    shop.journal.log(
        "the operator applies the record of %s until %s".formatted(deployment.name, to));
    List<Order> orders =
        Stream.concat(shop.orders().stream(), shop.replacedOrders.stream())
            .filter(order -> order.deployment.equals(deployment))
            .toList();
    SettlementResult report =
        shop.webhooks.report(
            Settlement.of(deployment.name, from, to),
            orders,
            operation -> !operation.createdAt.isBefore(from) && !operation.createdAt.isAfter(to),
            /* hasKeys= */ true);

    // The operator explains every discrepancy away, so that only the period protects the jobs.
    shop.oracle.check();
    SettlementAdmin settlements = shop.operator().settlements();
    settlements.foreignOperations().forEach(each -> settlements.acknowledge(each, Operator.AUDIT));
    List<Order> declined = orders.stream().filter(this::waitsAfterALostDecline).toList();
    try {
      shop.journal.count(
          "jobs released on a record",
          settlements.releaseInAllScopes(report, Operator.AUDIT).changed());
    } catch (FenceException e) {
      if (!REFUSALS.contains(e.problem())) {
        throw e;
      }
      shop.journal.count("records refused, " + e.problem());
    }
    shop.oracle.observe();
    for (Order order : declined) {
      shop.journal.countOnce(order, "lost declines that a record has listed");
      shop.journal.require(!is(order, WorkState.READY), order, "released after a lost decline");
    }
  }

  private boolean waitsAfterALostDecline(Order order) {
    return is(order, WorkState.SUSPENDED)
        && order.records.all().stream()
            .filter(operation -> !operation.createdAt.isBefore(lostAfter))
            .anyMatch(
                operation -> operation.request.isLost().getAsBoolean() && !operation.isLive());
  }

  private boolean is(Order order, WorkState state) {
    return shop.oracle.job(order).filter(job -> job.state() == state).isPresent();
  }
}
