package dev.handofffence.flow;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Provider;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests what the default circuit breaker saves and costs if a provider stores its errors under the
 * idempotency key. The database's clock moves only when the test advances it.
 */
@Tag("slow")
class StoredErrorTest {

  private static final int JOBS = 200;
  private static final Duration COOLDOWN = Duration.ofSeconds(30);

  @AutoClose private final FlowFixture flow = new FlowFixture(new Store(DatabaseClock.ALL_STOPPED));
  private final DatabaseClock clock = DatabaseClock.stopAll(flow.store.database);
  private final WorkContract<String, String> contract =
      Store.testContract(PROVIDER_KEYED).provider(Provider.named("cards"));
  private final List<String> charged = new CopyOnWriteArrayList<>();
  private final List<String> storedErrors = new CopyOnWriteArrayList<>();
  private volatile boolean hasRecovered;
  private final Worker.Builder worker = flow.worker(contract, this::charge);

  /** Where the failing customers are in the billing run. */
  enum Order {
    FIRST,
    MIDDLE,
    LAST,
    EVENLY,
    SHUFFLED,
    BOTH_ENDS
  }

  @Test
  void thirtyMinutesOfErrors_useUpAtMostAQuarterOfTheKeys() {
    enqueue(Collections.nCopies(JOBS, "bad"));
    run();
    for (int minute = 0; minute < 30; minute++) {
      clock.advance(Duration.ofMinutes(1));
      run();
    }
    hasRecovered = true;
    clock.advance(Duration.ofMinutes(15));
    run();

    assertThat(storedErrors).hasSizeBetween(5, 50);
    assertThat(charged).hasSize(JOBS - storedErrors.size()).doesNotHaveDuplicates();
  }

  @Tag("nightly")
  @ParameterizedTest
  @CsvSource({"FIRST, 10", "MIDDLE, 50", "LAST, 90", "EVENLY, 80"})
  void errorsInOtherOrders_delayTheOthersNoLonger(Order order, int percent) {
    errorsForSomeCustomers_delayTheOthersByAtMostFifteenMinutes(order, percent);
  }

  /** One slot gives the circuit the most chances to open, and fixes the order of the responses. */
  @ParameterizedTest
  @CsvSource({"FIRST, 70", "SHUFFLED, 25"})
  void errorsForSomeCustomers_delayTheOthersByAtMostFifteenMinutes(Order order, int percent) {
    List<String> customers = customers(order, JOBS * percent / 100);
    int good = Collections.frequency(customers, "good");
    worker.concurrency(1);
    enqueue(customers);

    Duration delay = Duration.ZERO;
    for (run(); charged.size() < good && delay.toMinutes() < 15; run()) {
      clock.advance(COOLDOWN);
      delay = delay.plus(COOLDOWN);
    }

    assertThat(charged).hasSize(good).doesNotHaveDuplicates();
  }

  /**
   * If the newest job fails too, the probes are drawn at random, so no shorter bound is certain.
   * Each cooldown ends with at least one request.
   */
  @ParameterizedTest
  @CsvSource({"BOTH_ENDS, 50", "SHUFFLED, 90"})
  void errorsThatLookLikeAnOutage_delayTheOthersButDoNotStopThem(Order order, int percent) {
    List<String> customers = customers(order, JOBS * percent / 100);
    int good = Collections.frequency(customers, "good");
    enqueue(customers);

    run();
    while (charged.size() < good) {
      int requests = charged.size() + storedErrors.size();
      clock.advance(Duration.ofMinutes(15));
      run();
      assertThat(charged.size() + storedErrors.size()).isGreaterThan(requests);
    }

    assertThat(charged).hasSize(good).doesNotHaveDuplicates();
  }

  private static List<String> customers(Order order, int bad) {
    List<String> customers = new ArrayList<>(Collections.nCopies(JOBS, "good"));
    Collections.fill(customers.subList(0, bad), "bad");
    switch (order) {
      case FIRST -> {}
      case MIDDLE -> Collections.rotate(customers, (JOBS - bad) / 2);
      case LAST -> Collections.reverse(customers);
      case EVENLY -> {
        for (int i = 0; i < JOBS; i++) {
          customers.set(i, i * bad % JOBS < bad ? "bad" : "good");
        }
      }
      case SHUFFLED -> Collections.shuffle(customers, new Random(1));
      case BOTH_ENDS -> Collections.rotate(customers, -bad / 2);
    }
    return customers;
  }

  private void enqueue(List<String> customers) {
    flow.store
        .queue()
        .enqueueAllAndCommit(
            IntStream.range(0, JOBS)
                .mapToObj(i ->
                    contract.request("order-" + i, customers.get(i)).delay(Duration.ofMillis(i)))
                .toList());
    clock.advance(Duration.ofMillis(JOBS));
  }

  private WorkExit<String> charge(WorkContext<String, String> work) {
    boolean fails = work.payload().equals("bad") && !hasRecovered;
    (fails ? storedErrors : charged).add(work.key());
    return fails ? WorkExit.reconcile("http_500") : OK;
  }

  private void run() {
    assertThat(worker.runOnce(JOBS, TIMEOUT).stoppedBy()).isEmpty();
  }
}
