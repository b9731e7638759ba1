package dev.handofffence.spring;

import dev.handofffence.FenceException;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.RetentionResult;
import dev.handofffence.store.WorkStore;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jooq.exception.DataAccessException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Periodically purges finished jobs and job keys once their retention periods have ended. Safe to
 * run in several processes concurrently.
 */
final class RetentionScheduler implements SmartInitializingSingleton, DisposableBean {

  private static final Logger LOG = LoggerFactory.getLogger(RetentionScheduler.class);

  /**
   * The time limit of one purge call. Between calls, the background thread checks whether the
   * application is stopping.
   */
  private static final Duration STOP_CHECK_INTERVAL = Duration.ofSeconds(1);

  private final WorkStore store;
  private final RetentionPolicy policy;
  private final Duration interval;
  private final Readiness readiness;
  private final CountDownLatch stopped = new CountDownLatch(1);

  RetentionScheduler(
      WorkStore store, RetentionPolicy policy, Duration interval, Readiness readiness) {
    this.readiness = readiness;
    this.store = store;
    this.policy = policy;
    this.interval = interval;
  }

  @Override
  public void afterSingletonsInstantiated() {
    Thread thread = new Thread(this::runPeriodically, "handoff-fence-retention");
    thread.setDaemon(true);
    readiness.whenReady(thread::start);
  }

  private void runPeriodically() {
    long dueAt = System.nanoTime();
    while (stopped.getCount() > 0) {
      try {
        if (!stopped.await(dueAt - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          try {
            run();
          } finally {
            dueAt = System.nanoTime() + TimeUnit.NANOSECONDS.convert(interval);
          }
        }
      } catch (OutOfMemoryError e) {
        // If another thread fills the heap, even logging or waiting can fail here. Ignore the
        // error, because it would end this thread, and no further run would take place.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  private void run() {
    try {
      long removed = 0;
      boolean complete = false;
      while (!complete && stopped.getCount() > 0) {
        RetentionResult result = store.purge(policy, STOP_CHECK_INTERVAL);
        removed += result.removedWork();
        complete = result.isComplete();
      }
      LOG.info("Retention removed {} jobs", removed);
    } catch (RuntimeException | Error e) {
      LOG.warn("Retention failed with {}; retrying in {}", describe(e), interval);
    }
  }

  /** Omits the message, because it may contain SQL. */
  private static String describe(Throwable failure) {
    if (failure instanceof FenceException known) {
      return known.problem().code();
    }
    return failure instanceof DataAccessException sql
        ? "SQLSTATE " + sql.sqlState()
        : failure.getClass().getName();
  }

  @Override
  public void destroy() {
    stopped.countDown();
  }
}
