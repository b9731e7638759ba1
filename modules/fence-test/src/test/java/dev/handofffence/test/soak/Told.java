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
 * @param processing the references of the operations that a lookup or a report has called pending
 * @param successes the references of the operations whose success was reported
 * @param reversals the references of the operations whose reversal was reported
 * @param marks what the oracle has seen of the job
 */
record Told(
    boolean canceled,
    Instant startTime,
    Set<String> processing,
    Set<String> successes,
    Set<String> reversals,
    Set<Mark> marks) {

  /** An observation that a failover can undo. */
  enum Mark {
    /** The job had finished without an effect when its effect was last known. */
    FINISHED_WITHOUT_EFFECT,
    /** A failover followed {@link #FINISHED_WITHOUT_EFFECT}. */
    DOUBTED_BY_FAILOVER,
    /**
     * An attempt or a report had an open outcome after {@link #FINISHED_WITHOUT_EFFECT}, or a new
     * success followed {@link #DOUBTED_BY_FAILOVER}.
     */
    REPORTED_LATE,
    /** A conflict has disputed a success since the effect was last known. */
    DISPUTED,
    /** An operator has voided every success, and has not retried the job since. */
    CORRECTED,
    /** The provider has reported a reversal as such. */
    REVERSED,
    /** A conflict has reported a second charge. */
    DUPLICATE_REPORTED
  }

  static Told enqueued(Instant startTime) {
    return new Told(false, startTime, Set.of(), Set.of(), Set.of(), Set.of());
  }

  Told withCanceled(boolean isCanceled) {
    return new Told(isCanceled, startTime, processing, successes, reversals, marks);
  }

  Told withProcessing(Operation operation) {
    return new Told(canceled, startTime, plus(processing, operation), successes, reversals, marks);
  }

  Told withSuccess(Operation operation) {
    boolean isKnown =
        successes.contains(operation.reference)
            || (reversals.contains(operation.reference) && marks.contains(Mark.REVERSED));
    boolean isLate = !isKnown && marks.contains(Mark.DOUBTED_BY_FAILOVER);
    Told told =
        new Told(canceled, startTime, processing, plus(successes, operation), reversals, marks);
    return isLate ? told.with(Mark.REPORTED_LATE, true) : told;
  }

  Told withReversal(Operation operation) {
    return new Told(canceled, startTime, processing, successes, plus(reversals, operation), marks);
  }

  Told with(Mark mark, boolean isSet) {
    Set<Mark> all = new HashSet<>(marks);
    if (isSet) {
      all.add(mark);
    } else {
      all.remove(mark);
    }
    return new Told(canceled, startTime, processing, successes, reversals, all);
  }

  private static Set<String> plus(Set<String> references, Operation operation) {
    Set<String> all = new HashSet<>(references);
    all.add(operation.reference);
    return all;
  }
}
