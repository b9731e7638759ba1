package dev.handofffence.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each {@link Fault} introduces a deliberate bug by replacing text in the library's source. This
 * test checks that the text still exists. {@link PlantedFaultTest} depends on that text, but is too
 * slow to run in the default build.
 */
class FaultSourceTest {

  @ParameterizedTest
  @EnumSource
  void mutatedText_occursExactlyOnce(Fault fault) throws IOException {
    assertThat(MutationCompiler.apply(fault.mutations())).isNotEmpty();
  }
}
