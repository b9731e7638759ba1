package dev.handofffence.architecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import dev.handofffence.generated.type.DurationConverter;
import dev.handofffence.testing.Reachability;
import org.junit.jupiter.api.Test;

/** Walks the call graph from the public API to find code that is unused or used only by tests. */
@ArchTag("slow")
@AnalyzeClasses(
    packages = "dev.handofffence",
    importOptions = ArchitectureTest.ProductionClasses.class)
class ReachabilityTest {

  @ArchTest
  void everyMethodAndField_isReachableFromThePublicApi(JavaClasses library) {
    Reachability.verify(library);
  }

  /**
   * Checks the fence-generated module. The test is in fence-core because fence-generated does not
   * depend on the test-support module.
   */
  @Test
  void handwrittenCodeOfFenceGenerated_isReachable() throws Exception {
    Reachability.verify(DurationConverter.class);
  }
}
