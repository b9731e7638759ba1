package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Tests how calls of {@code HandoffFence.execute} are counted. The library logs a warning if a
 * transaction has more than 30.
 */
class CallCountTest {

  private static final long TRANSACTION_ID = 7;
  private static final long OTHER_TRANSACTION_ID = 8;

  private final CallCount count = new CallCount();

  @Test
  void thirtyFirstCallInATransaction_exceedsTheLimit() {
    for (int call = 1; call <= 30; call++) {
      count.increment(TRANSACTION_ID);
      assertThat(count.isOverLimit()).as("call %s", call).isFalse();
    }
    count.increment(TRANSACTION_ID);
    assertThat(count.isOverLimit()).isTrue();
  }

  @Test
  void anotherTransaction_resetsTheCount() {
    for (int call = 1; call <= 60; call++) {
      count.increment(call <= 30 ? TRANSACTION_ID : OTHER_TRANSACTION_ID);
      assertThat(count.isOverLimit()).as("call %s", call).isFalse();
    }
  }
}
