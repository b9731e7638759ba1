package dev.handofffence.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.ledger.Declaration;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Ledger;
import dev.handofffence.internal.ledger.Permit;
import dev.handofffence.operator.PermitState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the rules stay fast for a job with very many attempts. */
class LongHistoryTest {

  /**
   * The job is locked during a transition. Comparing all pairs of attempts, as a reversal invites,
   * would take four times the work for twice the attempts.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          review
          webhook reversed a
          webhook rejected a
          webhook applied a
          webhook applied a, webhook reversed a
          report applied a and reversed a and applied b
          late succeeded a
          lost ambiguous elsewhere, webhook applied a
          attempt succeeded, webhook reversed a
          attempt rejected a, retry, attempt pending a
          attempt reconcile, wait 1h, lookup rejected a
          attempt reconcile, wait 1h, lookup not_found
          resolve ruled_out, webhook applied a
          failover, review, webhook applied a, webhook reversed a
          """)
  void twiceTheAttempts_takeAtMostTwiceTheWork(String steps) throws Exception {
    for (String safety : List.of("keyed", "idempotent")) {
      long once = callsAfter(40, safety, steps);
      long twice = callsAfter(80, safety, steps);

      assertThat(twice).as("calls of a %s job", safety).isBetween(once + 1, 2 * once);
    }
  }

  private static long callsAfter(int timeouts, String safety, String steps) throws Exception {
    String history = String.join(", ", Collections.nCopies(timeouts, "attempt ambiguous"));
    return CallCounter.callsOf(safety + " attempts=100", history, steps);
  }

  /** Searching a list for each attempt would take 10^11 steps, and never finish. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void longHistory_isNotSearchedForEachAttempt(boolean reportsAreLate) {
    int attempts = 300_000;
    var declared = Declaration.of("bank", ProviderSafety.IDEMPOTENT, null, Instant.EPOCH);
    UUID worker = UUID.randomUUID();
    List<Fact> reports = new ArrayList<>();
    List<Permit> permits = new ArrayList<>();
    for (int n = 1; n <= attempts; n++) {
      var stamp = new Fact.Stamp(Fact.Source.WORKER, n, 2 * n, declared);
      Fact report = new Fact.Unanswered(stamp, "timeout", false, false, false);
      reports.add(report);
      permits.add(new Permit(n, worker, declared, true, null, PermitState.UNKNOWN, report));
    }

    Ledger ledger =
        new Ledger(permits, reportsAreLate ? reports : List.of(), declared, loss -> null);

    assertThat(ledger.requests().open()).hasSize(attempts);
    assertThat(ledger.reports().isSending()).isFalse();
    assertThat(PermitStates.withEffect(ledger)).hasSize(attempts);
  }
}
