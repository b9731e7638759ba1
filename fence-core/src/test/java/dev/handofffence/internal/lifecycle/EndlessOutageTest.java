package dev.handofffence.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.LookupDelay;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.internal.jobs.FactRows;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.operator.SuspendReason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs random histories against a provider that applies every request, but neither answers nor
 * lists any. The provider's own count of operations judges the rules.
 */
@Tag("slow")
class EndlessOutageTest {

  @ParameterizedTest
  @CsvSource({
    "RECONCILE_BEFORE_RETRY, NOT_FOUND, 1",
    "PROVIDER_KEYED, NOT_FOUND, 1",
    "RECONCILE_BEFORE_RETRY, RULED_OUT, 2",
    "PROVIDER_KEYED, RULED_OUT, 2"
  })
  void operations_areBoundedAndCallAPerson(ProviderSafety safety, FactRows.Kind answer, int limit) {
    int atLimit = 0;
    for (int seed = 0; seed < 300; seed++) {
      Outage outage = new Outage(safety, answer, new SplittableRandom(seed));
      for (int i = 0; i < 30; i++) {
        outage.disturb();
        outage.work();
      }
      for (int i = 0; i < 20; i++) {
        outage.job = outage.job.after(Duration.ofDays(1));
        outage.work();
      }
      JobRow row = outage.job.row();
      assertThat(outage.operations).as("seed %d", seed).hasSizeLessThanOrEqualTo(limit);
      if (!row.state.isTerminal()) {
        assertThat(row.reason).as("seed %d", seed).isEqualTo(SuspendReason.NOT_FOUND);
      }
      if (outage.operations.size() == limit) {
        atLimit++;
        assertThat(row.effect).as("seed %d", seed).isEqualTo(Effect.UNKNOWN);
      }
    }
    assertThat(atLimit).isGreaterThan(50);
  }

  private static Cause emptyLookup(MemoryJob job, ProviderSafety safety, FactRows.Kind kind) {
    Instant now = job.job().now();
    Fact answer =
        FactRows.reported(kind, Fact.Source.RECONCILER, null, null, null)
            .foundBy(MemoryJob.declaration(safety, now));
    var delay = LookupDelay.atMost(Duration.ofMinutes(5));
    var start = new LookupStart(now, job.job().revision(), null);
    return Lookup.of(job.job(), List.of(answer), start, MemoryJob.LEASE, delay, List.of())
        .conclusionFor(job.job(), job.job())
        .orElseThrow();
  }

  private static final class Outage {
    private final ProviderSafety safety;
    private final FactRows.Kind answer;
    private final SplittableRandom random;
    private final List<Instant> operations = new ArrayList<>();
    private MemoryJob job;

    Outage(ProviderSafety safety, FactRows.Kind answer, SplittableRandom random) {
      this.answer = answer;
      this.safety = safety;
      this.random = random;
      Instant deadline = MemoryJob.ENQUEUED_AT.plus(Duration.ofHours(random.nextInt(1, 400)));
      this.job = MemoryJob.enqueue(safety, random.nextInt(1, 30), deadline);
    }

    void disturb() {
      switch (random.nextInt(16)) {
        case 0 -> command(new Cause.Cancel());
        case 1, 2, 3 -> command(new Cause.Retry());
        case 4 -> job = job.failOver();
        case 5 -> job = job.failOver().review().confirmNoDataLoss();
        default -> job = job.after(Duration.ofMinutes(random.nextInt(1, 720)));
      }
    }

    void work() {
      job = job.review();
      if (job.isClaimable()) {
        attempt();
      } else if (job.row().is(WorkState.SUSPENDED)) {
        command(emptyLookup(job, safety, answer));
      }
    }

    private void attempt() {
      job = job.claim(safety);
      job =
          switch (random.nextInt(8)) {
            case 0 -> job.end(Exit.RETRY_BEFORE_EFFECT, null);
            case 1 -> job.end(Exit.FAILED_WITHOUT_EFFECT, null);
            case 2 -> job.expireLease();
            case 3 -> send().expireLease();
            case 4, 5 -> send().end(Exit.RECONCILE, null);
            default -> send().end(Exit.AMBIGUOUS, null);
          };
    }

    private MemoryJob send() {
      Instant now = job.job().now();
      boolean knowsKey =
          safety == ProviderSafety.PROVIDER_KEYED
              && operations.stream().anyMatch(now.minus(Duration.ofHours(24))::isBefore);
      if (!knowsKey) {
        operations.add(now);
      }
      return job.handOff();
    }

    private void command(Cause cause) {
      if (job.refusal(cause) == null) {
        job = job.apply(cause);
      }
    }
  }
}
