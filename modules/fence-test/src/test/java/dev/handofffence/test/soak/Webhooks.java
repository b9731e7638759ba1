package dev.handofffence.test.soak;

import dev.handofffence.Evidence;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.ProviderSafety;
import dev.handofffence.test.soak.Account.Operation;
import dev.handofffence.test.soak.Account.Status;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** The provider's events. They are true, but may be early, late, repeated, dropped or foreign. */
record Webhooks(Shop shop) {

  /** Lets an operation that is still processing succeed or fail. */
  void settle(Order order, Operation operation, Random random) {
    if (operation.status == Status.PROCESSING) {
      operation.status = random.nextBoolean() ? Status.PAID : Status.DECLINED;
      shop.log(order.key + " now has " + operation);
    }
  }

  /** Settles some operations, and delivers the events of some, in any order. */
  void deliverSome() {
    for (Order order : shop.recentOrders()) {
      List<Operation> operations = order.account.operations();
      for (int event = 0; event < operations.size(); event++) {
        Operation operation = shop.pickRandom(operations);
        if (shop.random.nextBoolean()) {
          settle(order, operation, shop.random);
        }
        if (shop.random.nextInt(3) == 0) {
          deliver(order, operation, shop.random);
        }
      }
    }
  }

  /** Delivers an operation's outcome, either with the provider key or with only the reference. */
  void deliver(Order order, Operation operation, Random random) {
    Evidence<String> outcome = operation.outcome();
    if (outcome.isUnknown()) {
      return;
    }
    boolean hasKey = random.nextBoolean();
    OutcomeStatus status =
        hasKey
            ? shop.queue.complete(
                order.contract(), operation.providerKey, operation.reference, outcome)
            : shop.queue.complete(order.contract(), operation.reference, outcome);
    shop.log(
        "%s gets a webhook by %s for %s: %s"
            .formatted(order.key, hasKey ? "key" : "reference", operation, status));
    shop.count("webhooks, " + status, 1);
    if (outcome.isApplied() && (hasKey || status != OutcomeStatus.NOT_FOUND)) {
      order.successReported = true;
    }
  }

  /** Delivers events that belong to no job. The oracle notices if one of them finishes a job. */
  void deliverForeign(Order order) {
    String reference = "foreign-" + shop.random.nextLong();
    Evidence<String> paid = Evidence.applied(reference);
    UUID otherKey = new UUID(shop.random.nextLong(), shop.random.nextLong());
    UUID ownKey = shop.job(order).providerKey();
    Deployment other =
        shop.pickRandom(
            shop.deployments.stream().filter(each -> each != order.deployment).toList());
    for (OutcomeStatus status :
        List.of(
            shop.queue.complete(order.contract(), otherKey, reference, paid),
            shop.queue.complete(order.contract(), reference, paid),
            shop.queue.complete(other.contract(), ownKey, reference, paid),
            shop.queue.scope("other").complete(order.contract(), ownKey, reference, paid))) {
      new Oracle(shop).require(status == OutcomeStatus.NOT_FOUND, order, "a foreign event matched");
      shop.count("webhooks, foreign", 1);
    }
    for (Order abandoned : shop.abandonedOrders) {
      abandoned
          .account
          .operations()
          .forEach(operation -> deliver(abandoned, operation, shop.random));
    }
  }

  /** Pays a new order by other means, but with its job's provider key. The job must not send. */
  void payElsewhere() {
    if (shop.isReplicationStopped) {
      return; // No library can act on an event that the database has lost.
    }
    Order order =
        shop.createDelayedOrder(shop.pickRandom(shop.deployments), Duration.ofMinutes(35));
    UUID key = shop.job(order).providerKey();
    Operation operation =
        order.account.create(
            key, Terms.of(ProviderSafety.MANUAL_RESOLUTION), shop.now, Status.PAID);
    order.paidElsewhere = true;
    shop.log(order.key + " is paid elsewhere");
    shop.count("orders paid elsewhere", 1);
    shop.queue.complete(order.contract(), key, operation.reference, operation.outcome());
    order.successReported = true;
  }
}
