package dev.handofffence.rails;

import static dev.handofffence.rails.ReproducibleRail.requireIdentical;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests how the artifacts of two builds are compared. */
class ReproducibleRailTest {

  private static final Map<String, String> BUILD = Map.of("core.jar", "digest");

  @Test
  void identicalBuilds_pass() {
    assertThatCode(() -> requireIdentical(BUILD, BUILD)).doesNotThrowAnyException();
  }

  @Test
  void changedArtifact_isReported() {
    assertThatThrownBy(() -> requireIdentical(BUILD, Map.of("core.jar", "other digest")))
        .hasMessage("artifacts differ: [core.jar]");
  }

  @Test
  void artifactInOnlyOneBuild_isReported() {
    Map<String, String> larger = Map.of("core.jar", "digest", "extra.jar", "digest");

    assertThatThrownBy(() -> requireIdentical(larger, BUILD))
        .hasMessage("artifacts differ: [extra.jar]");
    assertThatThrownBy(() -> requireIdentical(BUILD, larger))
        .hasMessage("artifacts differ: [extra.jar]");
  }
}
