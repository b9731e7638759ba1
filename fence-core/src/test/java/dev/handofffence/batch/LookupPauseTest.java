package dev.handofffence.batch;

import static dev.handofffence.fixture.WorkerFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.WorkDefinition;
import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.WorkFilter;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the lookups of a file that has never arrived. */
class LookupPauseTest extends BatchFixture {

  private static final Duration FOUR_DAYS = Duration.ofDays(4);

  private final AtomicInteger lookups = new AtomicInteger();
  private volatile Evidence<Void> answer = Evidence.notFound();
  private LookupDelay delay = LookupDelay.atMost(FOUR_DAYS);

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void slowBank_isAskedAFewDozenTimesInFourDays(boolean isBounded) {
    delay = isBounded ? delay : LookupDelay.unbounded();
    loseFile();

    Duration waited = Duration.ZERO;
    while (waited.compareTo(FOUR_DAYS) < 0 && lookups.get() <= 40) {
      waited = waited.plus(lookUpWhenDue());
    }

    assertThat(lookups.get()).isBetween(16, 40);
  }

  @Test
  void earlyRuledOut_isShownAsSuch() {
    loseFile();

    answer = Evidence.ruledOut();
    lookUpWhenDue();
    assertThat(lastLookup()).isEqualTo(LookupView.Result.RULED_OUT);

    answer = Evidence.notFound();
    lookUpWhenDue();
    assertThat(lastLookup()).isEqualTo(LookupView.Result.NOT_FOUND);
  }

  private LookupView.Result lastLookup() {
    return store
        .operator()
        .list(WorkFilter.byKey("1"), 1)
        .getFirst()
        .lastLookup()
        .orElseThrow()
        .result();
  }

  private void loseFile() {
    enqueue(1);
    runWorker();
  }

  private Duration lookUpWhenDue() {
    String seconds =
        store.database.queryValue(
            "SELECT ceil(extract(epoch FROM reconcile_at - now())) FROM durable.dispatch");
    store.database.execute(
        """
        UPDATE durable.dispatch
        SET reconcile_at = reconcile_at - wait, due_at = due_at - wait, quiet_since = quiet_since - wait
        FROM (SELECT interval '%s seconds' AS wait) w
        """
            .formatted(seconds));
    runWorker();
    return Duration.ofSeconds(Long.parseLong(seconds));
  }

  private void runWorker() {
    worker(
            WorkDefinition.of(payouts.contract)
                .authorize((_, _) -> true)
                .sendBatch(
                    10,
                    Duration.ZERO,
                    (_, _) -> {
                      throw new IOException("reset");
                    })
                .reconcile(
                    delay,
                    (_, _) -> {
                      lookups.incrementAndGet();
                      return answer;
                    }))
        .runOnce(10, TIMEOUT);
  }
}
