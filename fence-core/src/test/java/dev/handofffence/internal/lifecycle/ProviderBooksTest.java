package dev.handofffence.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.internal.lifecycle.BookedApplication.Naming;
import dev.handofffence.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares the last effect of random jobs with a provider's {@link Books}. The verdict uses no rule
 * of the ledger. An operator checks every unknown effect and every conflict, so an effect that is
 * wrong at the end is wrong in silence.
 *
 * <p>Unlike in {@code LedgerSoak}, a payment can fail and be paid several times, so a webhook that
 * looks like a copy can be a new event. Set {@code books.histories} for a longer search.
 */
@ExtendWith(Seed.class)
@Tag("slow")
class ProviderBooksTest {
  private static final int HISTORIES = Integer.getInteger("books.histories", 5_000);

  /**
   * The histories under "People and providers" in docs/guarantees.md occur about once in 10,000
   * jobs here. Dropping the webhooks that repeat a replaced outcome causes a hundred times as many.
   */
  private static final int MAX_WRONG = HISTORIES / 1_000;

  @ParameterizedTest
  @EnumSource
  void lastEffect_matchesTheBooks(Naming naming) {
    List<BookedHistory> paidTwice = new ArrayList<>();
    List<BookedHistory> wrong = new ArrayList<>();
    List<BookedHistory> failedInError = new ArrayList<>();
    int decidedByAPerson = 0;
    for (int i = 0; i < HISTORIES; i++) {
      BookedHistory history = new BookedHistory((Seed.value() - 1) * HISTORIES + i, naming);
      history.run();
      if (history.books.wasPaidTwice) {
        paidTwice.add(history);
      }
      if (history.row().effect != (history.books.paid().isPresent() ? Effect.YES : Effect.NO)) {
        wrong.add(history);
      }
      if (history.hasFailedInError) {
        failedInError.add(history);
      }
      decidedByAPerson += history.operator.wasNeeded ? 1 : 0;
    }

    assertThat(paidTwice).as("jobs that were paid twice").isEmpty();
    assertThat(wrong).as("jobs with a wrong effect").hasSizeLessThanOrEqualTo(MAX_WRONG);
    assertThat(failedInError).as("jobs that failed in error").hasSizeLessThanOrEqualTo(MAX_WRONG);
    // A ledger that always said "unknown" would pass the checks above.
    assertThat(decidedByAPerson).as("jobs that needed a person").isLessThan(HISTORIES * 3 / 10);
  }
}
