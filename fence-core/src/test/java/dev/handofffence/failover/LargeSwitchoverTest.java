package dev.handofffence.failover;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Switches to a real standby with 10,000 due jobs of each provider safety. */
@Tag("scale")
@Timeout(1_800)
class LargeSwitchoverTest extends ReplicatedStore {

  @Test
  void cleanSwitchover_needsNoLookupAndNoOperator() {
    switchOverWithDueJobs(10_000);
  }
}
