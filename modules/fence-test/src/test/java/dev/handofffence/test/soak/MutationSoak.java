package dev.handofffence.test.soak;

import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Verifies that the soak test ({@link LedgerSoak}) can find bugs. Each {@link Mutation} adds a
 * deliberate bug to the library, and one of several {@linkplain Round rounds} must report the
 * violation that it names. No other failure counts. To run only some mutations, set {@code
 * -Dsoak.mutation} to a regular expression that matches their names.
 */
@Timeout(value = 3, unit = TimeUnit.HOURS)
class MutationSoak {

  /** Fixed even in the nightly build, because this test does not look for new bugs. */
  private static final long SEED = 2;

  /**
   * A seed does not fix the interleaving of threads, and some mutations are detected in only about
   * one round of five. At that rate, 60 rounds miss a mutation about once in 650,000 runs. The test
   * stops at the first detection, so the limit does not lengthen a run that passes.
   */
  private static final int MAX_ROUNDS = 60;

  @Test
  void unchangedLibrary_passesTheRound() {
    new Simulation(SEED, Mutation.HISTORIES).run();
  }

  @ParameterizedTest
  @EnumSource
  void mutation_causesItsViolation(Mutation mutation, @TempDir Path classes) throws Exception {
    assumeTrue(
        mutation.name().matches(System.getProperty("soak.mutation", ".*")),
        "not selected by -Dsoak.mutation");
    List<String> otherFailures = new ArrayList<>();
    for (int round = 0; round < MAX_ROUNDS; round++) {
      Path directory = Files.createDirectory(classes.resolve("round" + round));
      Throwable failure = catchThrowable(mutation.simulation(directory, SEED + round)::run);
      if (failure != null) {
        Set<String> violations = Journal.violationsOf(failure);
        String result = "round " + round + ": " + (violations.isEmpty() ? failure : violations);
        Simulation.report(mutation + ", " + result);
        if (violations.contains(mutation.violation)) {
          return;
        }
        otherFailures.add(result);
      }
    }
    fail("%s never caused '%s'. Other failures: %s", mutation, mutation.violation, otherFailures);
  }
}
