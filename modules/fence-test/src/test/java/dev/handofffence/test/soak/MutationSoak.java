package dev.handofffence.test.soak;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Verifies that the soak test ({@link LedgerSoak}) can find bugs. Each {@link Mutation} adds a
 * deliberate bug to the library, and one of five {@linkplain Round rounds} must detect it. To run
 * only some mutations, set {@code -Dsoak.mutation} to a regular expression that matches their
 * names.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class MutationSoak {

  private static final long SEED = Long.getLong("soak.seed", 2);

  /**
   * Many rounds never reach the case that {@code NO_LOSS_INTERVAL} breaks, and a seed does not fix
   * the interleaving of threads.
   */
  private static final int MAX_ROUNDS = 5;

  @Test
  void unchangedLibrary_passesTheRound() {
    new Simulation(SEED, Mutation.HISTORIES).run();
  }

  @ParameterizedTest
  @EnumSource
  void mutation_failsTheRound(Mutation mutation, @TempDir Path classes) throws Exception {
    assumeTrue(
        mutation.name().matches(System.getProperty("soak.mutation", ".*")),
        "not selected by -Dsoak.mutation");
    Throwable failure = null;
    for (int round = 0; round < MAX_ROUNDS && failure == null; round++) {
      Path directory = Files.createDirectory(classes.resolve("round" + round));
      failure = catchThrowable(mutation.simulation(directory, SEED + round)::run);
    }
    assertThat(failure).as("%s", mutation).hasMessageStartingWith(Journal.VIOLATION);
    Simulation.report(
        mutation
            + ": "
            + String.valueOf(requireNonNull(failure).getMessage())
                .lines()
                .findFirst()
                .orElseThrow());
  }
}
