package dev.handofffence.test.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Verifies that the soak test ({@link LedgerSoak}) can find bugs. Each {@link Mutation} adds a
 * deliberate bug to the library, and a single iteration ({@link Round}) must detect it. To run only
 * some mutations, set {@code -Dsoak.mutation} to a regular expression that matches their names.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class MutationSoak {

  /**
   * The default seed is fixed, because many rounds never reach the cases that {@code
   * NO_REPLAY_PERIOD} and {@code NO_LOSS_INTERVAL} break. This seed's round reaches them.
   */
  private static final long SEED = Long.getLong("soak.seed", 2);

  @Test
  void unchangedLibrary_passesTheRound() {
    new Simulation(SEED, Duration.ZERO).run();
  }

  @ParameterizedTest
  @EnumSource
  void mutation_failsTheRound(Mutation mutation, @TempDir Path classes) throws Exception {
    assumeTrue(mutation.name().matches(System.getProperty("soak.mutation", ".*")));
    Throwable failure = catchThrowable(mutation.simulation(classes, SEED)::run);
    assertThat(failure).as("%s", mutation).hasMessageStartingWith(Oracle.VIOLATION);
    Simulation.report(
        mutation + ": " + String.valueOf(failure.getMessage()).lines().findFirst().orElseThrow());
  }
}
