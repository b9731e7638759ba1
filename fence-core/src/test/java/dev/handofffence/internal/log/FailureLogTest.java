package dev.handofffence.internal.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.CapturedLog;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class FailureLogTest {

  private static final Logger LOG = LoggerFactory.getLogger(FailureLogTest.class);

  @AutoClose private final CapturedLog log = CapturedLog.start();
  private long now;
  private final FailureLog failures = new FailureLog(() -> now);

  @Test
  @Tag("slow")
  void outageOfSevenMinutes_logsOneTraceAndTenLinesAMinute() {
    for (int attempt = 0; attempt < 2_100; attempt++) {
      fail(new IllegalStateException("request " + attempt + " failed"));
      now += Duration.ofMillis(200).toNanos();
    }

    assertThat(count("a job failed")).isEqualTo(70);
    assertThat(count("IllegalStateException: request")).isOne();
    assertThat(count("(after 290 omitted failures with this cause)")).isEqualTo(6);
  }

  @Test
  void sameExceptionFromAnotherPlace_getsItsOwnTrace() {
    for (int hour = 0; hour < 2; hour++) {
      for (int i = 0; i < 3; i++) {
        fail(new IllegalStateException("here"));
        fail(new IllegalStateException("there"));
      }
      now += Duration.ofHours(1).toNanos();
    }

    assertThat(count("IllegalStateException: here")).isEqualTo(2);
    assertThat(count("IllegalStateException: there")).isEqualTo(2);
  }

  private void fail(Throwable error) {
    failures.warn(LOG, "charge", "a job failed", ApplicationError.of(error, Throwable::getMessage));
  }

  private long count(String text) {
    return log.text().lines().filter(line -> line.contains(text)).count();
  }
}
