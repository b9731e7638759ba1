package dev.handofffence.codegen;

import dev.handofffence.testing.Reachability;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Finds code in this module that is unused or used only by tests. */
@Tag("slow")
class ReachabilityTest {

  @Test
  void everyMethodAndField_isReachableFromThePublicApi() throws Exception {
    Reachability.verify(MigratedDatabase.class);
  }
}
