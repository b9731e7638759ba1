package dev.handofffence.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which accounts a settlement report shows, and whose jobs it may release. */
class AppliedReportTest {
  private static final Instant EARLIER = MemoryJob.ENQUEUED_AT.minus(Duration.ofDays(1));
  private static final Instant LATER = MemoryJob.ENQUEUED_AT.plus(Duration.ofDays(1));

  private final String first = shownBy("attempt succeeded a", EARLIER).orElseThrow();
  private final String second = shownBy("attempt succeeded a elsewhere", EARLIER).orElseThrow();

  @Test
  void lineOfAJob_showsItsAccountOnlyIfItHasUsedOne() {
    assertThat(first).isNotEqualTo(second);
    assertThat(shownBy("route elsewhere, attempt succeeded a", EARLIER)).contains(first);
    assertThat(shownBy("attempt rejected a, retry, attempt succeeded b elsewhere", EARLIER))
        .isEmpty();
  }

  @Test
  void lineOfAJobWithoutARequest_showsTheDeclaredAccount_unlessThatHasChangedInThePeriod() {
    assertThat(shownBy("route elsewhere", EARLIER)).contains(second);
    assertThat(shownBy("route elsewhere changed", LATER)).contains(second);
    assertThat(shownBy("route elsewhere changed", EARLIER)).isEmpty();
  }

  @Test
  void lossWithoutAnAccount_needsTheRecordOfTheDeclaredOne() {
    Job job = job("route elsewhere, failover, enqueue, review");

    assertThat(recordOf(first).coversDestinationsOf(job)).isFalse();
    assertThat(recordOf(second).coversDestinationsOf(job)).isTrue();
  }

  private static AppliedReport recordOf(String account) {
    return new AppliedReport(
        EARLIER, LATER, 1, Set.of(account), new IgnoredLines.Builder().build());
  }

  private static Optional<String> shownBy(String steps, Instant from) {
    return AppliedReport.destinationShownBy(job(steps), from);
  }

  private static Job job(String steps) {
    return new Scenario("manual").then(steps).job();
  }
}
