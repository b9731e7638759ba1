package dev.handofffence.internal.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.CapturedLog;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests that repeated failures are logged as one outage. The failure reasons are SQLSTATEs of
 * connection errors.
 */
class OutageLogTest {

  private final List<String> loggedLevels = new ArrayList<>();
  private final OutageLog outage = new OutageLog(recorder(), "Reporting");

  @Test
  void outage_isLoggedAtStartAndOnRecovery() {
    outage.succeeded();
    for (int i = 0; i < 1_000; i++) {
      outage.failed("08006", null);
    }
    outage.succeeded();
    outage.succeeded();

    assertThat(loggedLevels).containsExactly("warn", "info");
  }

  @Test
  void changingReasons_doNotFloodTheLog() {
    for (int i = 0; i < 1_000; i++) {
      outage.failed(i % 2 == 0 ? "08006" : "57P03", null);
    }

    assertThat(loggedLevels).containsExactly("warn");
  }

  @Test
  void nextOutage_isLoggedImmediately() {
    outage.failed("08006", null);
    outage.succeeded();
    outage.failed("08006", null);

    assertThat(loggedLevels).containsExactly("warn", "info", "warn");
  }

  @Test
  void bugThatComesAndGoes_isOneError() {
    OutageLog real = new OutageLog(LoggerFactory.getLogger(OutageLogTest.class), "Reporting");
    ApplicationError bug = ApplicationError.of(new ArithmeticException(), error -> null);
    try (CapturedLog log = CapturedLog.start()) {
      for (int i = 0; i < 3; i++) {
        real.failed("a bug", bug);
        real.succeeded();
      }

      assertThat(log.text()).containsOnlyOnce("ERROR OutageLogTest");
    }
  }

  private Logger recorder() {
    return (Logger)
        Proxy.newProxyInstance(
            Logger.class.getClassLoader(),
            new Class<?>[] {Logger.class},
            (proxy, method, arguments) -> {
              loggedLevels.add(method.getName());
              return null;
            });
  }
}
