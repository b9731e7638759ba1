package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests the rate limit for the PostgreSQL notifications that wake a worker. After more than ten
 * notifications in 100 ms, the worker stops requesting notifications for 500 ms.
 */
class NotificationLimitTest {

  private long now = 1;
  private final NotificationLimit limit = new NotificationLimit(() -> now);

  @Test
  void lowRate_isAllowed() {
    for (int i = 0; i < 100; i++) {
      limit.received(1);
      now += TimeUnit.MILLISECONDS.toNanos(11);
      assertThat(limit.isExceeded()).isFalse();
    }
  }

  @Test
  void burst_disablesNotificationsForHalfASecond() {
    limit.received(10);
    assertThat(limit.isExceeded()).isFalse();
    limit.received(1);
    assertThat(limit.isExceeded()).isTrue();
    now += TimeUnit.MILLISECONDS.toNanos(499);
    assertThat(limit.isExceeded()).isTrue();
    now += TimeUnit.MILLISECONDS.toNanos(1);
    assertThat(limit.isExceeded()).isFalse();
  }
}
