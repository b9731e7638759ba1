package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.WorkStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

class RetentionSchedulerTest {

  /** The first call fails, and so does the attempt to log that. */
  @Test
  void thread_survivesAFullHeap() throws InterruptedException {
    CountDownLatch calls = new CountDownLatch(2);
    InvocationHandler fails =
        (proxy, method, arguments) -> {
          calls.countDown();
          throw new OutOfMemoryError("Java heap space");
        };
    var store =
        (WorkStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WorkStore.class}, fails);
    var policy = RetentionPolicy.of(Duration.ofDays(30), Duration.ofDays(400));
    var scheduler =
        new RetentionScheduler(
            store, policy, Duration.ofMillis(10), new Readiness(new DefaultListableBeanFactory()));
    Logger log = (Logger) LoggerFactory.getLogger(RetentionScheduler.class);
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            throw new OutOfMemoryError("Java heap space");
          }
        };
    appender.start();
    log.addAppender(appender);
    log.setLevel(Level.WARN);

    try {
      scheduler.afterSingletonsInstantiated();

      assertThat(calls.await(1, TimeUnit.MINUTES)).isTrue();
    } finally {
      scheduler.destroy();
      log.detachAppender(appender);
      log.setLevel(null);
    }
  }

  @Test
  void failure_isLoggedWithItsCode_butWithoutItsMessage() throws Exception {
    assertThat(warningAfter(new FenceException(Problem.STORE_UNAVAILABLE, "secret")))
        .contains("DUR103")
        .doesNotContain("secret");
    assertThat(warningAfter(new DataAccessException("secret", new SQLException("secret", "42501"))))
        .contains("SQLSTATE 42501")
        .doesNotContain("secret");
    assertThat(warningAfter(new IllegalStateException("secret")))
        .contains("IllegalStateException")
        .doesNotContain("secret");
  }

  private String warningAfter(RuntimeException failure) throws Exception {
    CompletableFuture<String> warning = new CompletableFuture<>();
    InvocationHandler fails =
        (proxy, method, arguments) -> {
          throw failure;
        };
    var store =
        (WorkStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WorkStore.class}, fails);
    var policy = RetentionPolicy.of(Duration.ofDays(30), Duration.ofDays(400));
    Duration interval = Duration.ofHours(7);
    var scheduler =
        new RetentionScheduler(
            store, policy, interval, new Readiness(new DefaultListableBeanFactory()));
    Logger log = (Logger) LoggerFactory.getLogger(RetentionScheduler.class);
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            // The scheduler of another test may still be logging.
            if (event.getFormattedMessage().endsWith(interval.toString())) {
              warning.complete(event.getFormattedMessage());
            }
          }
        };
    appender.start();
    log.addAppender(appender);
    log.setLevel(Level.WARN);
    try {
      scheduler.afterSingletonsInstantiated();
      return warning.get(1, TimeUnit.MINUTES);
    } finally {
      scheduler.destroy();
      log.detachAppender(appender);
      log.setLevel(null);
    }
  }
}
