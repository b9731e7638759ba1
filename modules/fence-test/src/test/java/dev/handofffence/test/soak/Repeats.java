package dev.handofffence.test.soak;

import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Checks, at the provider, the requests without a key that follow an unanswered one. {@code
 * notFound} permits none of them, and {@code ruledOut} permits one in a job's life. Thread-safe.
 */
final class Repeats {
  private final Shop shop;
  private final Set<Order> unanswered = new HashSet<>();

  /** The operation that each unanswered request has created, if it has. */
  private final Map<Order, Operation> operations = new HashMap<>();

  private final Set<Order> notFound = new HashSet<>();
  private final Set<Order> ruledOut = new HashSet<>();
  private final Set<Order> repeated = new HashSet<>();

  Repeats(Shop shop) {
    this.shop = shop;
  }

  synchronized void checkRequest(Order order) {
    if (unanswered.remove(order) && !isExplainedByADecline(order)) {
      shop.journal.require(ruledOut.contains(order), order, "a request was repeated on a guess");
      shop.journal.require(repeated.add(order), order, "ruledOut permitted a second repeat");
      shop.journal.count("requests that ruledOut permitted");
    }
  }

  /**
   * An empty lookup fails a job whose request is known to be declined. An operator may retry it.
   */
  private boolean isExplainedByADecline(Order order) {
    return notFound.contains(order)
        && operations.containsKey(order)
        && operations.get(order).wasReportedDeclined;
  }

  synchronized void noteUnanswered(Order order, Operation operation) {
    noteUnanswered(order);
    operations.put(order, operation);
  }

  synchronized void noteUnanswered(Order order) {
    if (order.deployment.isAlways(RECONCILE_BEFORE_RETRY)) {
      unanswered.add(order);
      operations.remove(order);
      notFound.remove(order);
      ruledOut.remove(order);
    }
  }

  synchronized void noteNotFound(Order order) {
    notFound.add(order);
  }

  synchronized void noteRuledOut(Order order) {
    ruledOut.add(order);
  }

  /**
   * Notes an operator's finding or a rejection, either of which can close an unanswered request.
   */
  synchronized void noteDecision(Order order) {
    unanswered.remove(order);
  }

  /** Forgets an order's requests, because the store has lost some of them. */
  synchronized void forget(Order order) {
    unanswered.remove(order);
    repeated.remove(order);
  }
}
