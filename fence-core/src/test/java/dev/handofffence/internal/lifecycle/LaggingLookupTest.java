package dev.handofffence.internal.lifecycle;

import static dev.handofffence.operator.WorkConflict.Kind.DUPLICATE_EFFECT;
import static java.util.Comparator.comparingInt;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.internal.lifecycle.LaggingProvider.Payment;
import dev.handofffence.testing.Seed;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Searches for a second charge or a false "no". The provider's records judge each history, with the
 * exceptions in docs/guarantees.md. Set {@code lagging.histories} for a longer search.
 */
@ExtendWith(Seed.class)
@Tag("slow")
class LaggingLookupTest {
  private static final int HISTORIES = Integer.getInteger("lagging.histories", 4_000);
  private static final int MAX_EXAMPLES = 3;

  private enum Verdict {
    CORRECT,
    REQUEST_LOST,
    FALSE_DUPLICATE,
    FALSE_NO,
    SECOND_CHARGE
  }

  @Test
  void recordedCharge_isNeverRepeatedOrDenied() {
    Map<Verdict, Integer> counts = new EnumMap<>(Verdict.class);
    List<String> examples = new ArrayList<>();
    for (int i = 0; i < HISTORIES; i++) {
      long seed = (Seed.value() - 1) * HISTORIES + i;
      SplittableRandom random = new SplittableRandom(seed).split();
      List<Long> steps = random.longs(random.nextInt(8, 60)).boxed().toList();
      Verdict verdict = judge(new LaggingHistory(seed, steps));
      counts.merge(verdict, 1, Integer::sum);
      boolean isWrong = verdict != Verdict.CORRECT && verdict != Verdict.REQUEST_LOST;
      if (isWrong && examples.size() < MAX_EXAMPLES) {
        examples.add(
            verdict
                + ", seed "
                + seed
                + ": "
                + String.join("; ", shrink(seed, steps, verdict).log));
      }
    }
    examples.sort(comparingInt(String::length));
    assertThat(examples).as("%s", counts).isEmpty();
    assertThat(counts).containsKey(Verdict.REQUEST_LOST);
  }

  private static Verdict judge(LaggingHistory history) {
    List<Payment> charges = history.provider.charges();
    if (history.row().effect == Effect.NO
        && charges.stream().anyMatch(each -> !each.wasRequestLost)) {
      return Verdict.FALSE_NO;
    } else if (charges.size() < 2) {
      // Without references, two successes of one charge can look like two charges.
      return history.attemptsNamePayments && history.has(DUPLICATE_EFFECT)
          ? Verdict.FALSE_DUPLICATE
          : Verdict.CORRECT;
    }
    return charges.stream().limit(charges.size() - 1L).allMatch(each -> each.wasRequestLost)
        ? Verdict.REQUEST_LOST
        : Verdict.SECOND_CHARGE;
  }

  /** Leaves out the steps that the verdict does not depend on. */
  private static LaggingHistory shrink(long seed, List<Long> steps, Verdict verdict) {
    for (int i = steps.size() - 1; i >= 0; i--) {
      List<Long> fewer = MemoryJob.concat(steps.subList(0, i), steps.subList(i + 1, steps.size()));
      if (judge(new LaggingHistory(seed, fewer)) == verdict) {
        return shrink(seed, fewer, verdict);
      }
    }
    return new LaggingHistory(seed, steps);
  }
}
