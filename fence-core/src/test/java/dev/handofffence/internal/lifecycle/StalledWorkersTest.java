package dev.handofffence.internal.lifecycle;

import static java.util.Comparator.comparingInt;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Compares the effect with the provider's books after each step of a {@link StalledHistory}. Set
 * {@code stalled.histories} for a longer search.
 */
@ExtendWith(Seed.class)
@Tag("slow")
class StalledWorkersTest {
  private static final int HISTORIES = Integer.getInteger("stalled.histories", 20_000);
  private static final int MAX_EXAMPLES = 3;

  @Test
  void knownEffect_alwaysMatchesTheBooks() {
    List<String> wrong = new ArrayList<>();
    int endedAfterStall = 0;
    for (int i = 0; i < HISTORIES; i++) {
      StalledHistory history = new StalledHistory((Seed.value() - 1) * HISTORIES + i);
      history.run();
      if (history.isWrong()) {
        wrong.add(history.toString());
      }
      endedAfterStall += history.hasEndedAfterStall() ? 1 : 0;
    }

    assertThat(wrong.stream().sorted(comparingInt(String::length)).limit(MAX_EXAMPLES))
        .as("the shortest of %d wrong histories", wrong.size())
        .isEmpty();
    // A ledger that always said "unknown" after a stall would pass the check above.
    assertThat(endedAfterStall).isGreaterThan(HISTORIES / 20);
  }
}
