package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.WorkExit;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the send check with clocks that the test controls. */
class SendWindowTest {

  private static final Duration LIMIT = Duration.ofSeconds(10);

  private long nanos = Long.MAX_VALUE - 1; // overflows during the test
  private long wallMillis;
  private long leaseEndsAt = nanos + Duration.ofHours(1).toNanos();
  private final SendWindow window = open();

  private SendWindow open() {
    return new SendWindow(
        LIMIT,
        false,
        now -> leaseEndsAt - now > 0,
        SendWindow.newClock(() -> nanos, () -> wallMillis));
  }

  private static boolean passes(SendWindow checked) {
    checked.begin();
    return catchThrowable(checked::verify) == null;
  }

  @ParameterizedTest
  @CsvSource({
    "9999, 9999, true",
    "10000, 10000, false",
    "1, 10000, false", // the machine was suspended
    "10000, -3600000, false", // the wall clock was set back
    "1, -3600000, true"
  })
  void check_followsTheClockThatHasAdvancedFurther(long monotonic, long wall, boolean passes) {
    nanos += Duration.ofMillis(monotonic).toNanos();
    wallMillis += wall;

    assertThat(passes(window)).isEqualTo(passes);
  }

  @Test
  void leaseThatExpiresWhileTheMachineIsSuspended_stopsTheSend() {
    leaseEndsAt = nanos + Duration.ofSeconds(1).toNanos();
    wallMillis += 1_000;

    assertThat(passes(window)).isFalse();
  }

  @Test
  void refusal_isPermanent() {
    wallMillis += LIMIT.toMillis();
    assertThat(passes(window)).isFalse();

    wallMillis = 0;

    assertThat(passes(window)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"refused, true", "passed, false", "unchecked, false"})
  void refusalAfterAnEarlierHandoff_provesNotSentOnlyIfThatWasRefusedToo(
      String earlier, boolean isNotSent) {
    wallMillis += earlier.equals("refused") ? LIMIT.toMillis() : 0;
    if (!earlier.equals("unchecked")) {
      passes(window);
    }
    SendWindow later = open();
    later.takeOverFrom(window);
    assertThat(passes(window)).isFalse();
    wallMillis += LIMIT.toMillis();

    assertThat(passes(later)).isFalse();

    assertThat(later.close(WorkExit.ambiguous("io")) instanceof WorkExit.NoEffect)
        .isEqualTo(isNotSent);
  }
}
