package dev.handofffence.internal.attempt;

import dev.handofffence.internal.claim.Partition;
import dev.handofffence.internal.claim.RecordedOutcomes.ClaimedEvent;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * The link from recording outcomes to running completion callbacks. An outcome that finishes a job
 * creates a completion event, which says that the job's callback is due. The default methods ignore
 * these events.
 */
public interface CompletionSink {

  /** Leaves all events in the database, where a later claim finds them. */
  CompletionSink NONE = new CompletionSink() {};

  /**
   * Whether the transaction that records the next outcomes should also claim their events, and pass
   * them to {@link #add}. That saves a separate claim.
   */
  default boolean acceptsEvents() {
    return false;
  }

  /** Takes events that were claimed together with the outcomes of a batch. */
  default void add(List<Attempt> batch, List<ClaimedEvent> events) {}

  /**
   * Notes that an outcome has finished a job of the partition, but that its event was not claimed
   * with it. The worker can then claim the event without waiting for its next poll, and counts the
   * job against the {@link #room} in the meantime.
   */
  default void expectEvent(Partition partition) {}

  /**
   * Notes that an attempt has left its job unfinished, for example to wait for a webhook, so that
   * its callback is not due yet. The contract's other attempts may end in the same way, so {@link
   * #room} may stop limiting its claims until one of them finishes a job.
   */
  default void expectNoEvent(Partition partition) {}

  /**
   * Returns how many jobs of a partition the next claim may take. The limit keeps a worker from
   * finishing jobs faster than it can run their callbacks.
   */
  default ToIntFunction<Partition> room() {
    return partition -> Integer.MAX_VALUE;
  }
}
