package dev.handofffence.codegen;

import dev.handofffence.testing.Reachability;
import org.junit.jupiter.api.Test;

/** Finds code in this module that is unused or used only by tests. */
class ReachabilityTest {

  @Test
  void everyMethodAndField_isReachableFromThePublicApi() throws Exception {
    Reachability.verify(MigratedSchemaGenerator.class);
  }
}
