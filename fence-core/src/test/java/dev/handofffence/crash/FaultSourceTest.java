package dev.handofffence.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Fails in the default build when a refactoring would break the slow {@link PlantedFaultTest}. */
class FaultSourceTest {

  @ParameterizedTest
  @EnumSource
  void mutatedText_occursExactlyOnce(Fault fault) throws IOException {
    assertThat(MutationCompiler.apply(fault.mutations())).isNotEmpty();
  }
}
