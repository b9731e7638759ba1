package dev.handofffence.internal.worker;

import dev.handofffence.internal.sql.Row;

/**
 * A completion event that this worker has claimed in order to run its callback.
 *
 * @param row the event and its job, as read by the claim query
 * @param queuedAt {@link System#nanoTime()} when the event began to wait for a slot
 */
record CompletionEvent(Backlog backlog, Row row, long queuedAt) {

  /** The events of one contract in one scope. */
  record Backlog(String contract, long contractKey, long scopeKey) {}

  /** The maximum number of events to claim from a backlog. */
  record Quota(Backlog backlog, int limit) {}
}
