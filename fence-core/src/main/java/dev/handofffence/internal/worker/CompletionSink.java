package dev.handofffence.internal.worker;

import dev.handofffence.internal.claim.Partition;
import dev.handofffence.internal.completion.CompletionEvent;
import java.util.List;

/** Receives the completion events that an {@link Engine} creates. The defaults ignore them. */
interface CompletionSink {

  /** Leaves all events in the database, where a later claim finds them. */
  CompletionSink NONE = new CompletionSink() {};

  /** Whether the next outcomes should claim their own events and {@link #add} them. */
  default boolean acceptsEvents() {
    return false;
  }

  /** Takes events that were claimed together with their outcomes. */
  default void add(List<CompletionEvent> events) {}

  /** Notes that an outcome has created an unclaimed event in the partition. */
  default void expectEvent(Partition partition) {}
}
