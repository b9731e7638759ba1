package dev.handofffence.test.soak;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Work;
import dev.handofffence.WorkReconciler;
import dev.handofffence.test.soak.Operation.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Looks up a job at one endpoint, and reports what it sees there in any of the permitted ways. */
record Reconciler(Shop shop, Endpoint endpoint) implements WorkReconciler<String, String> {

  /** The lookup delay that the application declares. */
  static final Duration DELAY = Duration.ofMinutes(5);

  @Override
  public Evidence<String> reconcile(Work<String, String> work, CancellationToken cancellation) {
    Order order = shop.order(work);
    order.meet(endpoint);
    Instant now = shop.now();
    order.lookedUpAt = now;
    List<Operation> found =
        order.records.search(endpoint, work.providerKey(), now).stream()
            .filter(each -> work.reference().map(each.reference::equals).orElse(true))
            .toList();
    if (work.reference().isEmpty()
        && found.stream().noneMatch(Operation::isLive)
        && missesSlowRequest(order, now)) {
      order.limits.add(KnownLimit.SLOW_REQUEST);
    }
    Evidence<String> evidence = answer(order, found, work.reference().isPresent());
    shop.journal.log(
        order,
        "lookup of %s at %s: %s %s"
            .formatted(
                work.reference().orElse("the key"),
                endpoint,
                evidence,
                evidence.reference().orElse("")));
    shop.journal.count("lookups");
    return evidence;
  }

  private Evidence<String> answer(Order order, List<Operation> found, boolean byReference) {
    Optional<Operation> paid = found.stream().filter(each -> each.status == Status.PAID).findAny();
    if (order.namesOperations && found.size() > 1) {
      return Evidence.allOf(found.stream().map(each -> describe(order, each)).toList());
    } else if (paid.isPresent()) {
      return describe(order, paid.get());
    } else if (found.stream().anyMatch(Operation::isLive)) {
      return Evidence.unknown();
    } else if (!found.isEmpty() && (byReference || reportsRejection(order, found))) {
      return describe(order, found.get(found.size() - 1));
    }
    boolean seeksProof = shop.hasFaults ? order.random.nextInt(4) == 0 : order.hasProofOfAbsence;
    if (seeksProof && canProveAbsence(order)) {
      shop.resends.forget(order);
      return Evidence.ruledOut();
    }
    return Evidence.notFound();
  }

  /** A search may omit rejected operations. To omit one that it has shown before is a fault. */
  private boolean reportsRejection(Order order, List<Operation> rejected) {
    return order.random.nextBoolean()
        || (!shop.hasFaults && rejected.stream().anyMatch(each -> each.wasFoundRejected));
  }

  private Evidence<String> describe(Order order, Operation operation) {
    Evidence<String> outcome = operation.outcome();
    if (operation.status == Status.PROCESSING) {
      return outcome;
    } else if (operation.status == Status.PAID) {
      order.tell(told -> told.withSuccess(operation));
    } else {
      operation.wasFoundRejected = true;
      shop.resends.forget(order); // the decline can be the answer to an unanswered request
    }
    return order.namesOperations ? outcome.reference(operation.reference) : outcome;
  }

  private boolean missesSlowRequest(Order order, Instant now) {
    return order.records.live().stream()
        .filter(each -> each.request.endpoint().sharesRecordsWith(endpoint))
        .anyMatch(each -> each.visibleAt.isAfter(now) && each.createdAt.plus(DELAY).isBefore(now));
  }

  /** Returns whether nothing is live at this endpoint, and nothing is on its way there. */
  private boolean canProveAbsence(Order order) {
    return order.runningAttempts.get() == 0
        && order.records.live().stream()
            .noneMatch(each -> each.request.endpoint().sharesRecordsWith(endpoint));
  }
}
