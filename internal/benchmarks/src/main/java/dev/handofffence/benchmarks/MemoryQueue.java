package dev.handofffence.benchmarks;

import java.sql.Connection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Runs the benchmark's jobs on a thread pool, to show what their SQL costs without a durable queue.
 */
final class MemoryQueue implements JobQueue {

  private final Shop shop;
  private final Queue<Integer> backlog = new ConcurrentLinkedQueue<>();

  MemoryQueue(Shop shop) {
    this.shop = shop;
  }

  @Override
  public void enqueue(Connection transaction, int order) {
    backlog.add(order);
  }

  @Override
  public void enqueueAll(List<Integer> orders) {
    backlog.addAll(orders);
  }

  @Override
  public int size() {
    return backlog.size();
  }

  @Override
  public String unfinishedJobs() {
    return "SELECT 1 WHERE false";
  }

  @Override
  public AutoCloseable startWorker() {
    return Trial.inParallel(shop.workload.concurrency(), List.copyOf(backlog), shop::run);
  }
}
