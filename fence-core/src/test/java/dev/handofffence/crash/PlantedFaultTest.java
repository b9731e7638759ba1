package dev.handofffence.crash;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A mutation test for the history checker. It compiles the library with one deliberate bug (a
 * {@link Fault}) at a time, and expects the checker to report the rule that the bug violates.
 */
@Tag("slow")
class PlantedFaultTest {

  @ParameterizedTest
  @EnumSource
  @Tag("scale")
  void fault_isDetected(Fault fault, @TempDir Path directory) throws IOException {
    Path mutatedClasses = MutationCompiler.compile(fault.mutations(), directory);
    String server = PostgresServer.shared().superuserUrl();
    try (ChildJvm process =
        ChildJvm.start(List.of(mutatedClasses), FaultMain.class, fault.name(), server)) {
      assertThat(process.next()).contains(fault.rule.name());
    }
  }

  @ParameterizedTest
  @EnumSource
  void scenario_isValidWithoutTheFault(Fault fault) throws Exception {
    try (CrashFixture fixture = new CrashFixture()) {
      fault.runScenario(fixture);
    }
  }
}
