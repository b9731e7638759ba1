package dev.handofffence.test.soak;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks that the provider gets the requests of one ordering key in the order of their jobs. */
final class Ordering {

  private final Map<Order, Integer> positions = new HashMap<>();
  private final Map<List<String>, Integer> lastSentByKey = new HashMap<>();
  private int enqueued;

  synchronized void add(Order order) {
    positions.put(order, enqueued++);
  }

  /** Exempts a job that has gone to the end of its key, at a position that is not known. */
  synchronized void remove(Order order) {
    positions.remove(order);
  }

  /** Forgets the requests so far, because a failover can make their jobs unfinished again. */
  synchronized void forgetRequests() {
    lastSentByKey.clear();
  }

  /** Notes a request, and returns whether no later job with the same key has sent one before it. */
  synchronized boolean isInOrder(Order order) {
    Integer position = positions.get(order);
    if (position == null || order.orderingKey.isEmpty()) {
      return true;
    }
    List<String> key = List.of(order.scope, order.orderingKey.get());
    return lastSentByKey.merge(key, position, Math::max).equals(position);
  }
}
