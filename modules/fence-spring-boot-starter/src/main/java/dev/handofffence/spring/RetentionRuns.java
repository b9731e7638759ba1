package dev.handofffence.spring;

import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.RetentionPosition;
import dev.handofffence.store.RetentionResult;
import dev.handofffence.store.StoreRetention;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Removes what ended long ago, again and again. Several processes may do so at once. */
final class RetentionRuns implements SmartInitializingSingleton, DisposableBean {

  private static final Logger LOG = LoggerFactory.getLogger(RetentionRuns.class);
  private static final int ROWS_OF_A_PASS = 10_000;

  private final StoreRetention retention;
  private final RetentionPolicy policy;
  private final Duration pause;
  private final CountDownLatch stopped = new CountDownLatch(1);

  RetentionRuns(StoreRetention retention, RetentionPolicy policy, Duration pause) {
    this.retention = retention;
    this.policy = policy;
    this.pause = pause;
  }

  @Override
  public void afterSingletonsInstantiated() {
    Thread thread = new Thread(this::runAgainAndAgain, "handoff-fence-retention");
    thread.setDaemon(true);
    thread.start();
  }

  private void runAgainAndAgain() {
    try {
      do {
        run();
      } while (!stopped.await(pause.toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      long removed = 0;
      Optional<RetentionPosition> from = Optional.of(RetentionPosition.START);
      while (from.isPresent() && stopped.getCount() > 0) {
        RetentionResult pass = retention.run(policy, from.get(), ROWS_OF_A_PASS);
        removed += pass.removedWork();
        from = pass.next();
      }
      LOG.info("Retention removed {} Works", removed);
    } catch (RuntimeException | Error e) { // its message may carry SQL
      LOG.warn("Retention failed with {}; it runs again in {}", e.getClass().getName(), pause);
    }
  }

  @Override
  public void destroy() {
    stopped.countDown();
  }
}
