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
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the rules stay fast for a job with very many attempts. */
class LongHistoryTest {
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
      Fact report =
          new Fact(
              Fact.Kind.UNANSWERED,
              Fact.Source.WORKER,
              n,
              2 * n,
              null,
              "timeout",
              null,
              declared,
              0);
      reports.add(report);
      permits.add(new Permit(n, worker, declared, true, PermitState.UNRESOLVED, report));
    }

    Ledger ledger = new Ledger(permits, reportsAreLate ? reports : List.of(), declared);

    assertThat(ledger.requests().open()).hasSize(attempts);
    assertThat(ledger.reports().isSending()).isFalse();
    assertThat(permits.stream().map(each -> PermitStates.stateOf(ledger, each)).distinct())
        .containsOnly(PermitState.UNRESOLVED);
  }
}
