package dev.handofffence.internal.model;

import static dev.handofffence.internal.model.Setup.Part.COMMANDS;
import static dev.handofffence.internal.model.Setup.Part.DEADLINE;
import static dev.handofffence.internal.model.Setup.Part.DISABLING;
import static dev.handofffence.internal.model.Setup.Part.FAILOVER;
import static dev.handofffence.internal.model.Setup.Part.FENCE;
import static dev.handofffence.internal.model.Setup.Part.KEY_EXPIRY;
import static dev.handofffence.internal.model.Setup.Part.LOSSLESS_FAILOVER;
import static dev.handofffence.internal.model.Setup.Part.MISTAKES;
import static dev.handofffence.internal.model.Setup.Part.RESTORE;
import static dev.handofffence.internal.model.Setup.Part.ROTATION;
import static dev.handofffence.internal.model.Setup.Part.START_TIME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.model.Contract.Safety;
import dev.handofffence.internal.model.Search.Result;
import dev.handofffence.internal.model.Setup.Part;
import java.util.EnumSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the model with many features at once. Visits millions of states and takes minutes. */
@Tag("scale")
@Timeout(value = 1, unit = TimeUnit.DAYS)
class ExhaustiveProtocolTest {

  private static final Part[] MAIN_PARTS = {
    FENCE, DEADLINE, KEY_EXPIRY, COMMANDS, DISABLING, ROTATION, FAILOVER, RESTORE
  };

  static Stream<Setup> whole() {
    return Stream.of(Safety.IDEMPOTENT, Safety.RECONCILE_BEFORE_RETRY, Safety.MANUAL_RESOLUTION)
        .flatMap(
            safety ->
                Stream.of(
                    Setup.of(safety, 2, 1, MAIN_PARTS),
                    Setup.of(safety, 3, 0, MAIN_PARTS),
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
  @MethodSource("whole")
  void everyInvariant_holdsWhateverHappens(Setup setup) {
    Result result = new Search(setup, EnumSet.allOf(Rule.class)).run(Integer.MAX_VALUE);

    assertThat(result.broken()).as(result::toString).isNull();
  }
}
