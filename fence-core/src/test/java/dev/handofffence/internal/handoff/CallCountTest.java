package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CallCountTest {

  private final CallCount count = new CallCount();

  @Test
  void thirtyFirstCallInATransaction_exceedsTheLimit() {
    for (int call = 1; call <= 30; call++) {
      count.increment(7);
      assertThat(count.isOverLimit()).as("call %s", call).isFalse();
    }
    count.increment(7);
    assertThat(count.isOverLimit()).isTrue();
  }

  @Test
  void anotherTransaction_resetsTheCount() {
    for (int call = 1; call <= 60; call++) {
      count.increment(call <= 30 ? 7 : 8);
      assertThat(count.isOverLimit()).as("call %s", call).isFalse();
    }
  }
}
