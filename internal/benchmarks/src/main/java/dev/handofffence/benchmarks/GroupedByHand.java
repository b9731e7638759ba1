package dev.handofffence.benchmarks;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;

/**
 * What a user of another library can write to use set-based SQL: a thread that runs one transaction
 * for all orders whose jobs are waiting. Thread-safe.
 */
final class GroupedByHand implements AutoCloseable {

  private record Request(int order, CompletableFuture<Boolean> answer) {}

  private final BlockingQueue<Request> waiting = new LinkedBlockingQueue<>();
  private final Thread thread;

  /**
   * Starts the thread.
   *
   * @param transaction returns those of the orders for which the answer is yes
   */
  GroupedByHand(Function<int[], Collection<Integer>> transaction) {
    thread = Thread.ofPlatform().daemon().start(() -> serve(transaction));
  }

  private void serve(Function<int[], Collection<Integer>> transaction) {
    try {
      while (true) {
        List<Request> group = new ArrayList<>(List.of(waiting.take()));
        waiting.drainTo(group, Shop.MAX_SET - 1);
        var yes = transaction.apply(group.stream().mapToInt(Request::order).toArray());
        group.forEach(each -> each.answer.complete(yes.contains(each.order)));
      }
    } catch (InterruptedException _) {
      // The trial has ended.
    }
  }

  boolean ask(int order) {
    var request = new Request(order, new CompletableFuture<>());
    waiting.add(request);
    return request.answer.join();
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
