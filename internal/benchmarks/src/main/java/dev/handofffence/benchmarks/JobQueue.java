package dev.handofffence.benchmarks;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * An adapter for one of the libraries that the benchmarks compare. It enqueues and runs the jobs of
 * the sample application, {@link Shop}.
 */
interface JobQueue {

  /** Inserts an order and enqueues its job, in one transaction if the library can do so. */
  default void checkout(Shop shop, int order) throws SQLException {
    shop.placeOrder(this, order);
  }

  /** Enqueues one job in the caller's transaction. */
  void enqueue(Connection transaction, int order) throws SQLException;

  /** Enqueues one job for each order, to create a backlog before the measurement starts. */
  void enqueueAll(List<Integer> orders);

  /** Counts the stored jobs. Call it before a worker starts. */
  int size();

  /** Returns a query that has rows until every outcome and completion callback has committed. */
  String unfinishedJobs();

  AutoCloseable startWorker();
}
