package dev.handofffence.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.internal.lifecycle.BookedApplication.Naming;
import dev.handofffence.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares the last effect of random jobs with a provider's {@link Books}. The verdict uses no rule
 * of the ledger. An operator checks every unknown effect and every conflict, so an effect that is
 * wrong at the end is wrong in silence.
 *
 * <p>Unlike in {@code LedgerSoak}, a payment can fail and be paid several times, so a webhook that
 * looks like a copy can be a new event. A request can be slow, and an earlier job can have used the
 * same provider key. Set {@code books.histories} for a longer search.
 */
@ExtendWith(Seed.class)
@Tag("slow")
class ProviderBooksTest {
  private static final int HISTORIES = Integer.getInteger("books.histories", 5_000);

  /**
   * An outdated success, as under "Timing" in docs/guarantees.md, occurs about once in 10,000 jobs
   * here. Dropping the webhooks that repeat a replaced outcome causes a hundred times as many.
   */
  private static final int MAX_FALSE_YES = HISTORIES / 1_000;

  @ParameterizedTest
  @EnumSource
  void lastEffect_matchesTheBooks(Naming naming) {
    List<BookedHistory> paidTwice = new ArrayList<>();
    List<BookedHistory> falseYes = new ArrayList<>();
    List<BookedHistory> wrong = new ArrayList<>();
    int decidedByAPerson = 0;
    for (int i = 0; i < HISTORIES; i++) {
      BookedHistory history = new BookedHistory((Seed.value() - 1) * HISTORIES + i, naming);
      history.run();
      if (history.books.wasPaidTwice) {
        paidTwice.add(history);
      }
      Effect effect = history.row().effect;
      Effect booked = history.books.paid().isPresent() ? Effect.YES : Effect.NO;
      if (history.hasFailedInError || (effect != booked && effect != Effect.YES)) {
        wrong.add(history);
      } else if (effect != booked) {
        falseYes.add(history);
      }
      decidedByAPerson += history.operator.wasNeeded ? 1 : 0;
    }

    assertThat(paidTwice).as("jobs that were paid twice").isEmpty();
    assertThat(wrong).as("jobs that had a false NO, or stayed unknown").isEmpty();
    assertThat(falseYes).as("jobs with a false YES").hasSizeLessThanOrEqualTo(MAX_FALSE_YES);
    // A ledger that always said "unknown" would pass the checks above.
    // A return needs a person if its success has no reference, so mixed naming needs more. So
    // does a decline after a fault, if the request was accepted without an ID.
    int percent = naming == Naming.MIXED || naming == Naming.LATER ? 38 : 30;
    assertThat(decidedByAPerson)
        .as("jobs that needed a person")
        .isLessThan(HISTORIES * percent / 100);
  }

  @Test
  void payoutByFile_matchesTheBooks() {
    int histories = HISTORIES / 4;
    int unknown = 0;
    for (int i = 0; i < histories; i++) {
      FileHistory history = new FileHistory((Seed.value() - 1) * histories + i);
      history.run();

      assertThat(history.wasPaidTwice || history.hadFalseNo)
          .as("a false NO in %s", history)
          .isFalse();
      assertThat(history.effect() == Effect.YES && !history.isPaid())
          .as("a false YES in %s", history)
          .isFalse();
      unknown += history.effect() == Effect.UNKNOWN ? 1 : 0;
    }
    assertThat(unknown).as("jobs that were left to a person").isLessThan(histories / 5);
  }
}
