package dev.handofffence.test.soak;

import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;

import dev.handofffence.WorkState;
import dev.handofffence.test.soak.Told.Mark;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts, at the provider, the requests without a key that follow an unanswered one. An empty
 * lookup permits only one of them, and another lookup must follow its success. Thread-safe.
 */
final class Resends {

  private final Shop shop;
  private final Map<Order, Integer> unanswered = new HashMap<>();
  private final Map<Order, Instant> succeededAt = new HashMap<>();

  Resends(Shop shop) {
    this.shop = shop;
  }

  synchronized void checkRequest(Order order) {
    int earlier = unanswered.getOrDefault(order, 0);
    shop.journal.require(earlier < 2, order, "a third request relies on empty lookups");
    if (earlier == 1) {
      shop.journal.countOnce(order, "resends");
    }
  }

  synchronized void noteUnanswered(Order order) {
    if (order.deployment.isAlways(RECONCILE_BEFORE_RETRY)) {
      unanswered.merge(order, 1, Integer::sum);
    }
  }

  synchronized void noteSuccess(Order order) {
    if (unanswered.containsKey(order) && order.deployment.endpoints.size() == 1) {
      succeededAt.put(order, shop.now());
    }
  }

  /** Forgets an order's requests, because they have been ruled out or the store has lost them. */
  synchronized void forget(Order order) {
    unanswered.remove(order);
    succeededAt.remove(order);
  }

  synchronized void checkFollowUps() {
    succeededAt.forEach(
        (order, time) -> {
          if (isSuspendedByDispute(order)) {
            shop.journal.countOnce(order, "follow-ups that wait for the end of a dispute");
          } else {
            shop.journal.require(
                order.lookedUpAt.isAfter(time.plus(Reconciler.DELAY)) || !order.isPaid(),
                order,
                "no lookup followed a successful resend");
          }
        });
  }

  /** Such a job calls a person, and gets its follow-up when it finishes (protocol section 7). */
  private boolean isSuspendedByDispute(Order order) {
    return order.has(Mark.DISPUTED)
        && shop.oracle
            .job(order)
            .filter(job -> job.state() == WorkState.SUSPENDED && job.needsAttention())
            .isPresent();
  }
}
