package dev.handofffence.test.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs one small round of {@link LedgerSoak}. */
@Tag("slow")
class RandomHistoriesTest {

  @Test
  void effects_matchTheProvidersRecords_exceptInDocumentedCases() {
    new Simulation(Long.getLong("soak.seed", 1), 200).run();
  }

  /** Keeps a change to the library from breaking {@link MutationSoak} unnoticed. */
  @ParameterizedTest
  @EnumSource
  void mutation_quotesTheCurrentSource(Mutation mutation) throws IOException {
    assertThat(mutation.isApplicable()).as("the text that %s replaces exists", mutation).isTrue();
  }
}
