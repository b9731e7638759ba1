package dev.handofffence;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullAndEmptySource;

/**
 * Tests that an invalid code in a {@link WorkExit} is converted to a valid one instead of causing
 * an exception.
 */
class ExitCodesTest {

  @ParameterizedTest
  @CsvSource({
    "denied:by-Shop_1.x, denied:by-Shop_1.x",
    "not allowed!, not_allowed_",
    "größe, gr__e",
  })
  void invalidCharacters_becomeUnderscores(String code, String expected) {
    assertThat(((WorkExit.RetryBeforeEffect<?>) WorkExit.retryBeforeEffect(code)).code())
        .isEqualTo(expected);
    assertThat(((WorkExit.FailedWithoutEffect<?>) WorkExit.failedWithoutEffect(code)).code())
        .isEqualTo(expected);
    assertThat(((WorkExit.Ambiguous<?>) WorkExit.ambiguous(code)).code()).isEqualTo(expected);
    assertThat(WorkExit.ambiguous(code)).isEqualTo(WorkExit.ambiguous(expected));
    assertThat(Evidence.rejected(code).rejectionCode()).contains(expected);
  }

  @ParameterizedTest
  @CsvSource({"200, 200", "201, 200", "5000, 200"})
  void longCode_isTruncated(int length, int expected) {
    assertThat(((WorkExit.Ambiguous<?>) WorkExit.ambiguous("x".repeat(length))).code())
        .isEqualTo("x".repeat(expected));
  }

  @ParameterizedTest
  @NullAndEmptySource
  @SuppressWarnings("NullAway") // simulates an application without null checks
  void missingCode_becomesUnspecified(String code) {
    assertThat(((WorkExit.FailedWithoutEffect<?>) WorkExit.failedWithoutEffect(code)).code())
        .isEqualTo("unspecified");
  }
}
