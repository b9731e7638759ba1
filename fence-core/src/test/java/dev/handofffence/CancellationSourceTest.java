package dev.handofffence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.IdentityHashMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link CancellationSource}: the actions registered with {@code onCancel}, sources that are
 * linked to a parent token, and timeouts.
 */
class CancellationSourceTest {

  private final AtomicInteger runs = new AtomicInteger();
  private final CancellationSource source = new CancellationSource();

  @Test
  void repeatedCancel_runsActionOnce() {
    source.token().onCancel(runs::incrementAndGet);
    assertThat(source.token().isCanceled()).isFalse();
    source.cancel();
    source.cancel();
    assertThat(source.token().isCanceled()).isTrue();
    assertThat(runs).hasValue(1);
  }

  @Test
  void actionRegisteredAfterCancel_runsImmediately() {
    source.cancel();
    source.token().onCancel(runs::incrementAndGet);
    assertThat(runs).hasValue(1);
  }

  @Test
  void timeout_cancels_whileTheApplicationBlocksTheCommonPool() {
    int threads = ForkJoinPool.getCommonPoolParallelism();
    Semaphore gate = new Semaphore(0);
    for (int i = 0; i < threads; i++) {
      ForkJoinPool.commonPool().execute(gate::acquireUninterruptibly);
    }
    try {
      await().atMost(Duration.ofMinutes(1)).until(() -> gate.getQueueLength() == threads);

      source.cancelAfter(Duration.ofMillis(1));

      await().atMost(Duration.ofSeconds(30)).until(source.token()::isCanceled);
    } finally {
      gate.release(threads);
    }
  }

  @Test
  void timeout_cancels_whileTheApplicationBlocksTheTimerOfItsFutures() {
    Semaphore gate = new Semaphore(0);
    CompletableFuture<Boolean> call = new CompletableFuture<>();
    var _ = call.thenRun(gate::acquireUninterruptibly);
    var _ = call.completeOnTimeout(true, 1, TimeUnit.MILLISECONDS);
    try {
      await().atMost(Duration.ofMinutes(1)).until(gate::hasQueuedThreads);

      source.cancelAfter(Duration.ofMillis(1));

      await().atMost(Duration.ofSeconds(30)).until(source.token()::isCanceled);
    } finally {
      gate.release();
    }
  }

  @Test
  void closedRegistration_neverRuns() {
    CancellationToken.Registration registration = source.token().onCancel(runs::incrementAndGet);
    registration.close();
    registration.close();
    source.cancel();
    assertThat(runs).hasValue(0);
  }

  @Test
  void throwIfCanceled_throwsOnlyAfterCancel() {
    source.token().throwIfCanceled();
    source.cancel();
    assertThatThrownBy(() -> source.token().throwIfCanceled())
        .isInstanceOf(CancellationException.class);
  }

  @Test
  void failingAction_doesNotSkipOthers() {
    IllegalStateException first = new IllegalStateException("first");
    IllegalStateException second = new IllegalStateException("second");
    source.token().onCancel(() -> raise(first));
    source.token().onCancel(runs::incrementAndGet);
    source.token().onCancel(() -> raise(second));

    assertThatThrownBy(source::cancel).isSameAs(first).hasSuppressedException(second);
    assertThat(runs).hasValue(1);
  }

  @Test
  void errorInAction_doesNotSkipOthers() {
    StackOverflowError error = new StackOverflowError();
    source
        .token()
        .onCancel(() -> {
          throw error;
        });
    source.token().onCancel(runs::incrementAndGet);

    assertThatThrownBy(source::cancel).isSameAs(error);
    assertThat(runs).hasValue(1);
  }

  @Test
  void cancellation_propagatesOnlyFromParentToChild() {
    CancellationSource other = new CancellationSource();
    try (CancellationSource linked = new CancellationSource(source.token(), other.token())) {
      other.cancel();
      assertThat(linked.token().isCanceled()).isTrue();
      assertThat(source.token().isCanceled()).isFalse();
    }
    try (CancellationSource linked = new CancellationSource(source.token())) {
      linked.cancel();
      assertThat(source.token().isCanceled()).isFalse();
    }
  }

  @Test
  void linkToCanceledParent_cancelsImmediately() {
    source.cancel();
    try (CancellationSource linked = new CancellationSource(source.token())) {
      assertThat(linked.token().isCanceled()).isTrue();
    }
  }

  @Test
  void closedSource_ignoresParents() {
    CancellationSource linked = new CancellationSource(source.token());
    linked.close();
    source.cancel();
    assertThat(linked.token().isCanceled()).isFalse();
  }

  @Test
  void expiredTimeout_cancels() {
    source.cancelAfter(Duration.ofDays(1)).cancelAfter(Duration.ofMillis(1));
    await().atMost(Duration.ofMinutes(5)).until(source.token()::isCanceled);
    source.close();
  }

  @Test
  void timeoutOfCenturies_neverCancels() {
    source
        .cancelAfter(Duration.ofMillis(Long.MAX_VALUE))
        .cancelAfter(ChronoUnit.FOREVER.getDuration());
    try (CancellationSource later = new CancellationSource().cancelAfter(Duration.ofMillis(1))) {
      await().atMost(Duration.ofMinutes(5)).until(later.token()::isCanceled);
    }

    assertThat(source.token().isCanceled()).isFalse();
    source.close();
  }

  @Test
  void negativeTimeout_isRejected() {
    assertThatThrownBy(() -> source.cancelAfter(Duration.ofMillis(-1)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  /**
   * Races {@code close()} against the timeout, closing slightly later in each round. A token must
   * not change its state after its source is closed.
   */
  @Test
  void closedSource_ignoresTimeout() {
    IdentityHashMap<CancellationToken, Boolean> closed = new IdentityHashMap<>();
    for (int round = 0; round < 2_000; round++) {
      CancellationSource closing = new CancellationSource().cancelAfter(Duration.ofNanos(1));
      long start = System.nanoTime();
      while (System.nanoTime() - start < round * 100L) {
        Thread.onSpinWait();
      }
      closing.close();
      closed.put(closing.token(), closing.token().isCanceled());
    }
    source.cancelAfter(Duration.ofMillis(100));
    await().atMost(Duration.ofMinutes(5)).until(source.token()::isCanceled);

    closed.forEach((token, wasCanceled) -> assertThat(token.isCanceled()).isEqualTo(wasCanceled));
  }

  @Test
  void close_waitsForARunningAction() throws Exception {
    CountDownLatch running = new CountDownLatch(1);
    CountDownLatch proceed = new CountDownLatch(1);
    CancellationToken.Registration registration =
        source
            .token()
            .onCancel(() -> {
              running.countDown();
              awaitQuietly(proceed);
              runs.incrementAndGet();
            });
    ExecutorService threads = Executors.newSingleThreadExecutor();
    try {
      Future<?> canceling = threads.submit(source::cancel);
      running.await();
      FutureTask<Integer> seenAfterClose =
          new FutureTask<>(() -> {
            registration.close();
            return runs.get();
          });
      Thread closer = new Thread(seenAfterClose);
      closer.start();
      // Keep the action running until close() has either blocked or returned too early.
      await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> closer.getState() == Thread.State.BLOCKED || seenAfterClose.isDone());
      assertThat(seenAfterClose).isNotDone();

      proceed.countDown();
      assertThat(seenAfterClose.get()).isEqualTo(1);
      canceling.get();
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  void action_mayCloseItsOwnRegistration() {
    CancellationToken.Registration[] holder = new CancellationToken.Registration[1];
    holder[0] =
        source
            .token()
            .onCancel(() -> {
              holder[0].close();
              runs.incrementAndGet();
            });
    source.cancel();
    assertThat(runs).hasValue(1);
  }

  @Test
  void cancelRacingARegistration_runsTheActionExactlyOnce() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try {
      for (int round = 0; round < 2_000; round++) {
        CancellationSource raced = new CancellationSource();
        AtomicInteger ran = new AtomicInteger();
        CyclicBarrier start = new CyclicBarrier(2);
        Future<?> canceling =
            threads.submit(() -> {
              start.await();
              raced.cancel();
              return ran;
            });
        Future<?> registering =
            threads.submit(() -> {
              start.await();
              return raced.token().onCancel(ran::incrementAndGet);
            });
        canceling.get();
        registering.get();
        assertThat(ran).hasValue(1);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private static void raise(RuntimeException e) {
    throw e;
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
