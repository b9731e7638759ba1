package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Outcome;
import dev.handofffence.Problem;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a provider whose calls never return leaves a slot for the other providers. */
@Tag("slow")
class HangingProviderTest {

  private final Store store = new Store();
  private final CountDownLatch mayReturn = new CountDownLatch(1);
  private final AtomicInteger calls = new AtomicInteger();
  private final AtomicInteger hanging = new AtomicInteger();
  private final WorkContract<String, String> hook = contract();
  private final WorkContract<String, String> payout = contract();
  private volatile int fastCalls;

  @AfterEach
  void close() {
    store.close();
  }

  /** After fast calls, the worker prefetches. A provider with a limit is never prefetched. */
  @ParameterizedTest
  @ValueSource(ints = {0, 200})
  void otherProviders_run(int fast) {
    fastCalls = fast;
    var limited = contract().provider(Provider.named("bank").limit(Limit.concurrency(5)));
    enqueue(Store.SCOPE, hook, fast + 50);

    whileHanging(
        30,
        store.builder().register(hangs(hook), pays(payout), pays(limited)),
        _ -> {
          assertRuns(limited);
          assertRuns(payout);
        });
  }

  @Test
  void contractsAndTenantsOfOneProvider_takeNoSpareSlot() {
    Provider partner = Provider.named("partner");
    var first = hook.provider(partner);
    var second = contract().provider(partner);
    IntStream.range(0, 4).forEach(_ -> enqueue(Store.newScope(), first, 10));

    whileHanging(
        31,
        store.builder().register(hangs(first), hangs(second), pays(payout)),
        _ -> {
          enqueue(Store.newScope(), first, 1);
          enqueue(Store.newScope(), second, 1);
          assertRuns(payout);
        });
  }

  @Test
  void hangingBatches_leaveASlotForAnotherBatch() {
    enqueue(Store.SCOPE, hook, 80);
    var uploads =
        WorkDefinition.of(hook)
            .alwaysAuthorized()
            .sendBatch(
                2,
                Duration.ZERO,
                jobs -> {
                  hang();
                  return job -> Outcome.applied("sent");
                });
    var payouts =
        WorkDefinition.of(payout)
            .alwaysAuthorized()
            .sendBatch(2, Duration.ZERO, jobs -> job -> Outcome.applied("paid"));

    whileHanging(31, store.builder().register(uploads, payouts), _ -> assertRuns(payout));
  }

  @Test
  void onlyProvider_takesEverySlot_andHealthNamesIt() {
    enqueue(Store.SCOPE, hook, 40);

    whileHanging(
        32,
        store.builder().stallThreshold(Duration.ofSeconds(5)).register(hangs(hook)),
        worker -> {
          WorkerFixture.untilHealth(
              worker,
              health ->
                  health.isHealthy()
                      && health.problem().equals(Optional.of(Problem.EXECUTORS_STUCK)));
          assertThat(worker.health().detail().orElseThrow())
              .contains("32 of 32 slots have had the same call for over 5 s", hook.name());
          mayReturn.countDown();
          WorkerFixture.until(() -> worker.health().problem().isEmpty());
        });
  }

  private void whileHanging(int slots, Worker.Builder builder, Consumer<Worker> check) {
    try (Worker worker = builder.start()) {
      try {
        WorkerFixture.until(() -> hanging.get() >= slots);
        check.accept(worker);
        assertThat(hanging).hasValue(slots);
      } finally {
        mayReturn.countDown();
      }
    }
  }

  private void assertRuns(WorkContract<String, String> contract) {
    List.of(store.enqueue(contract), store.enqueue(contract), store.enqueue(contract))
        .forEach(job -> WorkerFixture.untilSucceeded(store, job));
  }

  private WorkDefinition<String, String> hangs(WorkContract<String, String> contract) {
    return WorkDefinition.of(contract)
        .alwaysAuthorized()
        .send(job -> {
          hang();
          return Outcome.applied("sent");
        });
  }

  private void hang() throws InterruptedException {
    if (calls.incrementAndGet() > fastCalls && mayReturn.getCount() > 0) {
      hanging.incrementAndGet();
      mayReturn.await();
    }
  }

  private static WorkDefinition<String, String> pays(WorkContract<String, String> contract) {
    return WorkDefinition.of(contract).alwaysAuthorized().send(job -> Outcome.applied("paid"));
  }

  private static WorkContract<String, String> contract() {
    return Store.testContract(ProviderSafety.MANUAL_RESOLUTION);
  }

  private void enqueue(String scope, WorkContract<String, String> contract, int count) {
    IntStream.range(0, count)
        .forEach(_ -> store.enqueue(scope, contract, UnaryOperator.identity()));
  }
}
