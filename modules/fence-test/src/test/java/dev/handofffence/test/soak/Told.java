package dev.handofffence.test.soak;

import java.time.Instant;
import java.util.HashSet;
import java.util.Set;

/**
 * What the store has been told about an order. A failover that loses commits resets it to its value
 * on the standby.
 *
 * @param canceled whether the job was canceled, and no operator has overridden that
 * @param startTime the time before which the job must not send
 * @param successes the references of the operations whose success was reported
 * @param reversals the references of the operations whose reversal was reported
 */
record Told(boolean canceled, Instant startTime, Set<String> successes, Set<String> reversals) {

  static Told enqueued(Instant startTime) {
    return new Told(false, startTime, Set.of(), Set.of());
  }

  Told withCanceled(boolean isCanceled) {
    return new Told(isCanceled, startTime, successes, reversals);
  }

  Told withSuccess(Operation operation) {
    return new Told(canceled, startTime, plus(successes, operation), reversals);
  }

  Told withReversal(Operation operation) {
    return new Told(canceled, startTime, successes, plus(reversals, operation));
  }

  private static Set<String> plus(Set<String> references, Operation operation) {
    Set<String> all = new HashSet<>(references);
    all.add(operation.reference);
    return all;
  }
}
