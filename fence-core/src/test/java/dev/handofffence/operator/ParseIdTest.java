package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the forms in which an operator can enter a job ID or a provider key. */
class ParseIdTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "f57f9031-07bc-4620-a3be-8e6daec1a7a0",
        "f57f903107bc4620a3be8e6daec1a7a0",
        "F57F903107BC4620A3BE8E6DAEC1A7A0",
        " F57F903107BC4620A3BE8E6DAEC\r\n1A7A0\u00a0"
      })
  void hyphensWhiteSpaceAndCase_areIgnored(String text) {
    assertThat(WorkFilter.parseId(text))
        .contains(UUID.fromString("f57f9031-07bc-4620-a3be-8e6daec1a7a0"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "order-4711",
        "1-2-3-4-5",
        "f57f903107bc4620a3be8e6daec1a7a",
        "f57f903107bc4620a3be8e6daec1a7a00",
        "+57f903107bc4620a3be8e6daec1a7a0",
        "g57f903107bc4620a3be8e6daec1a7a0"
      })
  void otherText_isNoId(String text) {
    assertThat(WorkFilter.parseId(text)).isEmpty();
  }
}
