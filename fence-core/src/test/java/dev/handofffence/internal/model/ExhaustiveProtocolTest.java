package dev.handofffence.internal.model;

import static dev.handofffence.internal.model.Setup.Feature.COMMANDS;
import static dev.handofffence.internal.model.Setup.Feature.DEADLINE;
import static dev.handofffence.internal.model.Setup.Feature.DISABLING;
import static dev.handofffence.internal.model.Setup.Feature.FAILOVER;
import static dev.handofffence.internal.model.Setup.Feature.FENCE;
import static dev.handofffence.internal.model.Setup.Feature.KEY_EXPIRY;
import static dev.handofffence.internal.model.Setup.Feature.LOSSLESS_FAILOVER;
import static dev.handofffence.internal.model.Setup.Feature.MISTAKES;
import static dev.handofffence.internal.model.Setup.Feature.RESTORE;
import static dev.handofffence.internal.model.Setup.Feature.ROTATION;
import static dev.handofffence.internal.model.Setup.Feature.START_TIME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.model.Contract.Safety;
import dev.handofffence.internal.model.Search.Result;
import dev.handofffence.internal.model.Setup.Feature;
import java.util.EnumSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the model checker with many features of the protocol model enabled at once. It visits
 * millions of states and takes minutes.
 */
@Tag("scale")
@Timeout(value = 1, unit = TimeUnit.DAYS)
class ExhaustiveProtocolTest {

  private static final Feature[] MAIN_FEATURES = {
    FENCE, DEADLINE, KEY_EXPIRY, COMMANDS, DISABLING, ROTATION, FAILOVER, RESTORE
  };

  /**
   * Returns the configurations to check. In each, the first number limits how often the job is
   * claimed, and the second limits the faults (crashes and lost messages).
   */
  static Stream<Setup> allFeatures() {
    return Stream.of(Safety.IDEMPOTENT, Safety.RECONCILE_BEFORE_RETRY, Safety.MANUAL_RESOLUTION)
        .flatMap(
            safety ->
                Stream.of(
                    Setup.of(safety, 2, 1, MAIN_FEATURES),
                    Setup.of(safety, 3, 0, MAIN_FEATURES),
                    Setup.of(safety, 2, 1, FENCE, COMMANDS, FAILOVER, MISTAKES),
                    Setup.of(
                        safety,
                        2,
                        0,
                        FENCE,
                        COMMANDS,
                        FAILOVER,
                        LOSSLESS_FAILOVER,
                        START_TIME,
                        RESTORE),
                    Setup.of(safety, 2, 1, DEADLINE, COMMANDS, DISABLING, ROTATION, RESTORE)));
  }

  @ParameterizedTest
  @MethodSource("allFeatures")
  void everyInvariant_holdsWithAllFeatures(Setup setup) {
    Result result = new Search(setup, EnumSet.allOf(Rule.class)).run(Integer.MAX_VALUE);

    assertThat(result.violated()).as(result::toString).isNull();
  }
}
