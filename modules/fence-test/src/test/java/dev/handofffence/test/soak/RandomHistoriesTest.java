package dev.handofffence.test.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.handofffence.testing.Seed;
import dev.handofffence.testing.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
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

  @Test
  void simulationWithoutHistories_isRefused() {
    assertThatIllegalArgumentException().isThrownBy(() -> new Simulation(1, 0).run());
  }

  /** Keeps a change to the library from breaking {@link MutationSoak} unnoticed. */
  @ParameterizedTest
  @EnumSource
  void mutation_quotesTheCurrentSource(Mutation mutation) throws IOException {
    assertThat(mutation.isApplicable()).as("the text that %s replaces exists", mutation).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void mutation_namesAViolationThatTheOracleReports(Mutation mutation) throws IOException {
    StringBuilder oracle = new StringBuilder();
    for (Path file : SourceFiles.in(Path.of("src/test/java/dev/handofffence/test/soak"), ".java")) {
      if (!file.endsWith("Mutation.java")) {
        oracle.append(Files.readString(file));
      }
    }
    boolean isReported =
        Pattern.compile('"' + Pattern.quote(mutation.violation) + "[\":]").matcher(oracle).find();

    assertThat(isReported).as("the oracle reports '%s'", mutation.violation).isTrue();
  }
}
