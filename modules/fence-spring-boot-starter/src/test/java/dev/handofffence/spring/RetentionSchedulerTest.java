package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.WorkStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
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
}
