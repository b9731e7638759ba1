package dev.handofffence.test.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.Seed;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs one small round of {@link LedgerSoak}. */
@Tag("slow")
@ExtendWith(Seed.class)
class RandomHistoriesTest {

  @Test
  void effects_matchTheProvidersRecords_exceptInDocumentedCases() {
    new Simulation(Seed.value(), 200).run();
  }

  /** Keeps a change to the library from breaking {@link MutationSoak} unnoticed. */
  @ParameterizedTest
  @EnumSource
  void mutation_quotesTheCurrentSource(Mutation mutation) throws IOException {
    assertThat(mutation.isApplicable()).as("the text that %s replaces exists", mutation).isTrue();
  }
}
