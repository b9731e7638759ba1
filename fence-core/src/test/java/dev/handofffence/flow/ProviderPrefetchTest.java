package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.AUDIT;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static dev.handofffence.flow.FlowFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a worker prefetches the jobs of a provider only while nothing restricts it. The worker
 * has one slot, so every claim that has not reached the provider during a call was prefetched.
 */
@Timeout(300)
@Tag("slow")
class ProviderPrefetchTest {

  private static final int JOBS = 120;
  private static final Provider BANK =
      Provider.named("bank").circuitBreaker(2, Duration.ofMinutes(15));
  private static final FlowTarget TARGET = FlowTarget.ofProvider("bank");

  @AutoClose private final FlowFixture flow = FlowFixture.withRunningClock();

  private final List<Call> calls = new CopyOnWriteArrayList<>();
  private final AtomicBoolean hasTriggered = new AtomicBoolean();

  /** A call of the provider. A claim is identified by its job and lease generation. */
  private record Call(String claim, List<String> prefetched) {}

  @Test
  void providerWithoutLimits_isPrefetched() {
    runAll(BANK, call -> OK);

    assertThat(calls).hasSize(JOBS).anyMatch(call -> !call.prefetched().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void providerWithALimit_isNeverPrefetched(boolean perScope) {
    Limit limit = Limit.concurrency(1_000);

    runAll(perScope ? BANK.limitPerScope(limit) : BANK.limit(limit), call -> OK);

    assertThat(calls).hasSize(JOBS).allMatch(call -> call.prefetched().isEmpty());
  }

  @Test
  void limitThatAnOperatorSetsLater_endsPrefetching() {
    runAll(
        BANK,
        call -> {
          if (isFirstWithPrefetched(call)) {
            flow.operator.flow().overrideLimit(TARGET, Limit.concurrency(1_000), AUDIT);
          }
          return OK;
        });

    assertThat(hasTriggered).isTrue();
    assertThat(calls).hasSize(JOBS);
    assertThat(calls.subList(JOBS - 20, JOBS)).allMatch(call -> call.prefetched().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void outage_releasesPrefetchedJobsAndBlocksTheProvider(boolean isThrottled) {
    WorkExit<String> down =
        isThrottled
            ? WorkExit.throttled("http_429", Duration.ofHours(1))
            : WorkExit.retryBeforeEffect("http_503");
    Set<String> prefetched = ConcurrentHashMap.newKeySet();
    AtomicBoolean isDown = new AtomicBoolean();
    Function<Call, WorkExit<String>> provider =
        call -> {
          if (isFirstWithPrefetched(call)) {
            prefetched.addAll(call.prefetched());
            isDown.set(true);
          }
          return isDown.get() ? down : OK;
        };

    try (Worker worker = start(BANK, provider)) {
      until(() -> hasTriggered.get() && flow.provider("bank").get(0).waiting().isPresent());
      until(() -> count("dispatch WHERE state = 'leased'") == 0);
      assertThat(calls).extracting(Call::claim).doesNotContainAnyElementsOf(prefetched);

      isDown.set(false);
      // A claim that was in flight can still meet the outage, so time has to keep passing.
      until(() -> {
        skipWaits();
        return count("dispatch") == 0;
      });
      awaitAllJobs(worker);
    }
  }

  @Test
  void pause_stopsClaimsAndLosesNoPrefetchedJob() {
    AtomicInteger permitsAtPause = new AtomicInteger();
    Function<Call, WorkExit<String>> provider =
        call -> {
          if (isFirstWithPrefetched(call)) {
            flow.operator.flow().pause(TARGET, AUDIT);
            permitsAtPause.set(count("permit"));
          }
          return OK;
        };

    try (Worker worker = start(BANK, provider)) {
      until(() -> permitsAtPause.get() > 0 && count("dispatch WHERE state = 'leased'") == 0);
      assertThat(count("permit")).isEqualTo(permitsAtPause.get()).isLessThan(JOBS);

      flow.operator.flow().resume(TARGET, AUDIT);
      awaitAllJobs(worker);
    }
    assertThat(calls).hasSize(JOBS);
  }

  /**
   * Ends the provider's wait and the jobs' backoffs. The clock jumps only while no job can be
   * running, because its lease would expire. The update skips locked jobs, so that it cannot
   * deadlock with the worker.
   */
  private void skipWaits() {
    String idleWaits =
        """
        provider_state WHERE greatest(open_until, held_until) > now()
          AND NOT EXISTS (SELECT FROM durable.dispatch WHERE state = 'leased')
        """;
    if (count(idleWaits) > 0) {
      flow.advance(Duration.ofHours(1));
    }
    flow.store.database.execute(
        """
        UPDATE durable.dispatch SET due_at = now() WHERE work_id IN (
          SELECT work_id FROM durable.dispatch WHERE state = 'ready' AND due_at > now() FOR UPDATE SKIP LOCKED)
        """);
  }

  private boolean isFirstWithPrefetched(Call call) {
    return !call.prefetched().isEmpty() && hasTriggered.compareAndSet(false, true);
  }

  private void runAll(Provider declared, Function<Call, WorkExit<String>> provider) {
    try (Worker worker = start(declared, provider)) {
      awaitAllJobs(worker);
    }
  }

  private void awaitAllJobs(Worker worker) {
    until(() -> count("dispatch") == 0);
    assertThat(worker.drain(TIMEOUT)).isTrue();
  }

  private Worker start(Provider declared, Function<Call, WorkExit<String>> provider) {
    WorkContract<String, String> contract = FlowFixture.contract().provider(declared);
    flow.enqueue(contract, JOBS, "a");
    return flow.worker(contract, work -> provider.apply(record(work.workId().toString())))
        .concurrency(1)
        .start();
  }

  private Call record(String job) {
    String claims =
        flow.store.database.queryValue(
            "SELECT string_agg(work_id || '/' || lease_generation, ' ') FROM durable.dispatch WHERE state = 'leased'");
    List<String> leased = new ArrayList<>(List.of(claims.split(" ", -1)));
    String own = leased.stream().filter(claim -> claim.startsWith(job)).findAny().orElseThrow();
    leased.remove(own);
    leased.removeAll(calls.stream().map(Call::claim).toList());
    Call call = new Call(own, leased);
    calls.add(call);
    return call;
  }

  private int count(String rows) {
    return Integer.parseInt(flow.store.database.queryValue("SELECT count(*) FROM durable." + rows));
  }
}
