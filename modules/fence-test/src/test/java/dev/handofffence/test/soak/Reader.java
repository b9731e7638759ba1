package dev.handofffence.test.soak;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.tools.WorkDetails;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads a job before a command, and checks that the command works with the same facts. */
record Reader(Shop shop) {

  /** Decides whether a command gets a read. Reads cost more than the commands themselves. */
  boolean readsNext() {
    return shop.hasFaults && shop.random.nextInt(3) == 0;
  }

  /** Reads one job as the application and as an operator, and requires that both agree. */
  WorkDetails read(Order order) {
    WorkDetails details = shop.operator().tools().details(shop.oracle.job(order).orElseThrow());
    Effect found =
        shop.queue(order).find(order.deployment.contract(), order.key).orElseThrow().effect();
    shop.journal.count("reads before commands");
    shop.journal.require(found == details.work().effect(), order, "two reads of one job disagree");
    shop.oracle.checkEffect(order, found, "a read");
    return details;
  }

  /** Runs a command that gives the store no evidence, and therefore must not change the effect. */
  void expectSameEffect(Order order, String name, Runnable command) {
    Optional<WorkDetails> before = readsNext() ? Optional.of(read(order)) : Optional.empty();
    command.run();
    before.ifPresent(details -> compare(order, details, name));
  }

  /** Checks that a worker's review stores what readers have already been told. */
  void expectSameEffectsAfterReviews(List<Order> orders) {
    Map<Order, WorkDetails> before = new LinkedHashMap<>();
    orders.forEach(order -> before.put(order, read(order)));
    shop.runReviews();
    before.forEach((order, details) -> compare(order, details, "a review"));
  }

  private void compare(Order order, WorkDetails before, String command) {
    if (before.work().state() == WorkState.LEASED) {
      return; // The attempt's end is evidence.
    }
    WorkDetails after = read(order);
    shop.journal.log(order, "read %s, after %s %s".formatted(show(before), command, show(after)));
    shop.journal.require(
        after.work().effect() == before.work().effect(),
        order,
        "a command changed the effect that was read: " + command);
    Optional<Instant> window = before.work().repeatUntil();
    if (window.isPresent() && after.work().repeatUntil().isPresent()) {
      shop.journal.require(
          window.equals(after.work().repeatUntil()),
          order,
          "a command changed the idempotency window that was read: " + command);
    }
  }

  private static String show(WorkDetails job) {
    return job.work().effect() + job.work().repeatUntil().map(time -> " until " + time).orElse("");
  }
}
