package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.store.TimeLimits;
import org.junit.jupiter.api.Test;

/** With a shorter margin than the fence's, a simulated lease expiry could go unnoticed. */
class LeaseMarginTest {

  @Test
  void testKit_hasTheMarginOfTheFence() {
    assertThat(StoreTimeSql.LEASE_MARGIN).isEqualTo(TimeLimits.LEASE_MARGIN);
  }
}
