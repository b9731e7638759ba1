package shop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkListener;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Stops a worker's attempts after their request, before their outcome is recorded. */
final class HeldAttempts implements WorkListener {
  private final boolean holdsHalfUnsent;
  private final Map<String, Integer> handoffs = new ConcurrentHashMap<>();
  private final Semaphore held = new Semaphore(0);
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  /**
   * Creates the listener.
   *
   * @param holdsHalfUnsent whether every second attempt of a contract already stops between its
   *     handoff and its request
   */
  HeldAttempts(boolean holdsHalfUnsent) {
    this.holdsHalfUnsent = holdsHalfUnsent;
  }

  @Override
  public void onHandoff(Event event) {
    if (holdsHalfUnsent && handoffs.merge(event.contract(), 1, Integer::sum) % 2 == 0) {
      hold();
    }
  }

  @Override
  public void onAttemptFinished(Event event) {
    hold();
  }

  private void hold() {
    held.release();
    released.join();
  }

  void awaitHeld(int attempts) throws InterruptedException {
    assertThat(held.tryAcquire(attempts, 5, TimeUnit.MINUTES)).isTrue();
  }

  void release() {
    released.complete(true);
  }
}
