package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Applies the rules to types of the JDK that are known to follow or break them. */
class ApiRulesTest {

  @Test
  void staticMethod_isReportedOnlyIfAnInstanceCanCallIt() {
    assertReported(Duration.class, "ofDays is static");
    assertThat(ApiRules.violations(Comparator.class)).isEmpty();
    assertThat(ApiRules.violations(Objects.class)).isEmpty();
    assertThat(ApiRules.violations(Thread.State.class)).isEmpty();
  }

  @Test
  void irregularNames_areReported() {
    assertReported(Duration.class, "withNanos is irregular");
    assertReported(Future.class, "isCancelled is irregular");
    assertReported(Boolean.class, "booleanValue must read as a predicate");
    assertThat(ApiRules.violations(Iterator.class)).isEmpty();
  }

  private static void assertReported(Class<?> type, String text) {
    assertThat(ApiRules.violations(type)).anyMatch(message -> message.contains(text));
  }
}
