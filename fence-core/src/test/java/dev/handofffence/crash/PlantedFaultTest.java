package dev.handofffence.crash;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The checker finds mistakes of the product. Each is planted into a copy of one or a few classes,
 * which another process uses instead of the true ones.
 */
class PlantedFaultTest {

  @ParameterizedTest
  @EnumSource
  void fault_isFound(Fault fault, @TempDir Path directory) throws IOException {
    Path changed = ChangedProduct.compile(fault.changes(), directory);
    String server = PostgresServer.shared().setting();
    try (ChildJvm product =
        ChildJvm.start(List.of(changed), FaultyProduct.class, fault.name(), server)) {
      assertThat(product.next()).contains(fault.rule.name());
    }
  }

  @ParameterizedTest
  @EnumSource
  void sceneOfAFault_isSoundWithoutIt(Fault fault) throws Exception {
    try (CrashFixture scene = new CrashFixture()) {
      fault.play(scene);
    }
  }
}
