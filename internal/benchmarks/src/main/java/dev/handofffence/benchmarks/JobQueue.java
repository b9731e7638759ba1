package dev.handofffence.benchmarks;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * An adapter for one of the libraries that the benchmarks compare. It enqueues and runs the jobs of
 * the sample application, {@link Shop}.
 */
interface JobQueue {

  /** Enqueues one job in the caller's transaction. */
  void enqueue(Connection transaction, int order) throws SQLException;

  /** Enqueues one job for each order, to create a backlog before the measurement starts. */
  void enqueueAll(List<Integer> orders);

  /** Counts the stored jobs. Call it before a worker starts. */
  int size();

  AutoCloseable startWorker();
}
