package dev.handofffence.internal.model;

import static dev.handofffence.internal.model.Setup.Feature.COMMANDS;
import static dev.handofffence.internal.model.Setup.Feature.DEADLINE;
import static dev.handofffence.internal.model.Setup.Feature.DISABLING;
import static dev.handofffence.internal.model.Setup.Feature.FAILOVER;
import static dev.handofffence.internal.model.Setup.Feature.FALSE_RULED_OUT;
import static dev.handofffence.internal.model.Setup.Feature.FENCE;
import static dev.handofffence.internal.model.Setup.Feature.KEY_EXPIRY;
import static dev.handofffence.internal.model.Setup.Feature.LOSSLESS_FAILOVER;
import static dev.handofffence.internal.model.Setup.Feature.MISTAKES;
import static dev.handofffence.internal.model.Setup.Feature.PENDING_LOOKUPS;
import static dev.handofffence.internal.model.Setup.Feature.REPORTS;
import static dev.handofffence.internal.model.Setup.Feature.RESTORE;
import static dev.handofffence.internal.model.Setup.Feature.ROTATION;
import static dev.handofffence.internal.model.Setup.Feature.SLOW_PROVIDER;
import static dev.handofffence.internal.model.Setup.Feature.START_TIME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.model.Contract.Safety;
import dev.handofffence.internal.model.Search.Result;
import dev.handofffence.internal.model.Setup.Feature;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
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

  private static final List<Feature> PAIRED_FEATURES =
      List.of(DEADLINE, KEY_EXPIRY, DISABLING, ROTATION, FAILOVER, RESTORE);

  /**
   * Returns the configurations to check. In each, the first number limits how often the job is
   * claimed, and the second limits the faults (crashes and lost messages).
   *
   * <p>All features at once fit into memory only with one claim. With more claims, the fence and
   * the commands are combined with each pair of the other features, and with each single one if
   * there is a fault or a third claim.
   */
  static Stream<Setup> configurations() {
    List<Setup> setups = new ArrayList<>();
    for (Safety safety :
        List.of(Safety.IDEMPOTENT, Safety.RECONCILE_BEFORE_RETRY, Safety.MANUAL_RESOLUTION)) {
      setups.add(
          Setup.of(
              safety,
              1,
              0,
              FENCE,
              COMMANDS,
              DEADLINE,
              KEY_EXPIRY,
              DISABLING,
              ROTATION,
              FAILOVER,
              RESTORE));
      for (int i = 0; i < PAIRED_FEATURES.size(); i++) {
        for (Feature other : PAIRED_FEATURES.subList(0, i)) {
          setups.add(Setup.of(safety, 2, 0, FENCE, COMMANDS, PAIRED_FEATURES.get(i), other));
        }
        setups.add(Setup.of(safety, 2, 1, FENCE, COMMANDS, PAIRED_FEATURES.get(i)));
        setups.add(Setup.of(safety, 3, 0, FENCE, COMMANDS, PAIRED_FEATURES.get(i)));
      }
      setups.add(Setup.of(safety, 2, 1, FENCE, COMMANDS, FAILOVER, MISTAKES));
      setups.add(Setup.of(safety, 2, 0, FENCE, COMMANDS, FAILOVER, LOSSLESS_FAILOVER, START_TIME));
      setups.add(Setup.of(safety, 2, 0, FENCE, COMMANDS, START_TIME, RESTORE));
      setups.add(Setup.of(safety, 2, 1, DEADLINE, COMMANDS, DISABLING, ROTATION));
    }
    for (Safety safety : List.of(Safety.IDEMPOTENT, Safety.RECONCILE_BEFORE_RETRY)) {
      setups.add(Setup.of(safety, 2, 0, FENCE, COMMANDS, FAILOVER, SLOW_PROVIDER, PENDING_LOOKUPS));
      setups.add(Setup.of(safety, 3, 0, FENCE, COMMANDS, FALSE_RULED_OUT));
    }
    for (Safety safety : List.of(Safety.RECONCILE_BEFORE_RETRY, Safety.MANUAL_RESOLUTION)) {
      setups.add(Setup.of(safety, 2, 0, FENCE, COMMANDS, FAILOVER, RESTORE, REPORTS));
      setups.add(Setup.of(safety, 1, 1, FENCE, COMMANDS, FAILOVER, REPORTS));
    }
    return setups.stream();
  }

  @ParameterizedTest
  @MethodSource("configurations")
  void everyInvariant_holds(Setup setup) {
    Result result = new Search(setup, EnumSet.allOf(Rule.class)).run(Integer.MAX_VALUE);
    System.out.printf("%s: %,d states%n", setup, result.states());

    assertThat(result.violated()).as(result::toString).isNull();
  }
}
