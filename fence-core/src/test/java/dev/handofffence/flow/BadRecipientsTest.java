package dev.handofffence.flow;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that jobs which always fail do not stop the others at a healthy provider. */
class BadRecipientsTest {

  private static final Duration COOLDOWN = Duration.ofSeconds(30);
  private static final Duration MAX_COOLDOWN = Duration.ofMinutes(15);

  /** The database draws the probes. The chance that a test needs this many is below 1e-9. */
  private static final int MAX_PROBES = 1_000;

  @AutoClose private final FlowFixture flow = new FlowFixture(new Store(DatabaseClock.ALL_STOPPED));
  private final DatabaseClock clock = DatabaseClock.stopAll(flow.store.database);
  private final List<String> delivered = new CopyOnWriteArrayList<>();
  private int keys;

  /** Where the good jobs are in relation to the bad ones. */
  enum GoodJobs {
    SAME_PARTITION,
    LOWER_PRIORITY,
    OTHER_SCOPE,
    OTHER_CONTRACT,
    LOWER_PRIORITY_BEHIND_MANY_SCOPES
  }

  @Tag("slow")
  @Test
  void payoutRunWithUnknownPayeesAtBothEnds_paysTheOthersAtOnce() {
    var contract = Store.testContract(RECONCILE_BEFORE_RETRY);
    enqueue(contract, "a", "bad", 40, 5);
    enqueue(contract, "a", "good", 100, 5);
    enqueue(contract, "a", "bad", 60, 5);

    run(contract);

    assertThat(delivered).hasSize(100).doesNotHaveDuplicates();
  }

  @Test
  @Tag("slow")
  void mailingWithDeferredAddresses_delaysNoLaterReceipt() {
    var contract =
        Store.testContract(ProviderSafety.MANUAL_RESOLUTION).provider(Provider.named("mail"));
    for (int i = 0; i < 60; i++) {
      enqueue(contract, "a", "good", 9, 5);
      enqueue(contract, "a", "bad", 1, 5);
    }
    run(contract);

    for (int receipts = 1; receipts <= 3; receipts++) {
      clock.advance(Duration.ofMinutes(20));
      run(contract);
      enqueue(contract, "a", "good", 1, 5);
      run(contract);
      assertThat(delivered).hasSize(540 + receipts);
    }
  }

  @Test
  void fiveTenantsWithWrongCredentials_doNotStopASixth() {
    var contract = Store.testContract(RECONCILE_BEFORE_RETRY);
    for (int i = 0; i < 5; i++) {
      enqueue(contract, "tenant-" + i, "bad", 10, 5);
    }
    run(contract);
    enqueue(contract, "healthy", "good", 1, 5);

    run(contract);

    assertThat(delivered).hasSize(1);
  }

  @Tag("slow")
  @Test
  void refusedProbes_doNotLengthenTheDefaultCooldown() {
    var contract = Store.testContract(ProviderSafety.MANUAL_RESOLUTION);
    flow.enqueue(contract, 5, "a");
    flow.run(contract, WorkExit.ambiguous("http_503"));
    flow.enqueue(contract, 10, "a");

    for (int i = 0; i < 4; i++) {
      clock.advance(COOLDOWN);
      assertThat(flow.run(contract, WorkExit.retryBeforeEffect("http_404"))).hasSize(1);
    }
  }

  /** There are more bad jobs than a circuit remembers, and one of them is always the newest. */
  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void badJobs_doNotTakeEveryProbeOfADeclaredBreaker(GoodJobs where) {
    Provider bank = Provider.named("bank").circuitBreaker(5, COOLDOWN);
    var bad = Store.testContract(PROVIDER_KEYED).provider(bank);
    var good =
        where == GoodJobs.OTHER_CONTRACT ? Store.testContract(PROVIDER_KEYED).provider(bank) : bad;
    enqueue(bad, "bad-0", "bad", 40, 5);
    run(bad);
    switch (where) {
      case SAME_PARTITION, OTHER_CONTRACT -> enqueue(good, "bad-0", "good", 100, 5);
      case LOWER_PRIORITY -> enqueue(good, "bad-0", "good", 100, 0);
      case OTHER_SCOPE -> enqueue(good, "other", "good", 100, 5);
      case LOWER_PRIORITY_BEHIND_MANY_SCOPES -> enqueue(good, "other", "good", 100, 0);
    }
    for (int i = 0; i < (where == GoodJobs.LOWER_PRIORITY_BEHIND_MANY_SCOPES ? 9 : 1); i++) {
      enqueue(bad, "bad-" + i, "bad", 60, 5);
    }

    for (int i = 0; i < MAX_PROBES && delivered.isEmpty(); i++) {
      clock.advance(MAX_COOLDOWN);
      worker(bad, good).runOnce(1, TIMEOUT);
    }

    assertThat(delivered).hasSize(1);
    assertThat(flow.provider("bank")).allMatch(view -> view.waiting().isEmpty());
  }

  private void enqueue(
      WorkContract<String, String> contract, String scope, String kind, int jobs, int priority) {
    flow.store
        .queue()
        .scope(scope)
        .enqueueAllAndCommit(
            IntStream.range(0, jobs)
                .mapToObj(i -> contract.request("job-" + keys++, kind).priority(priority))
                .toList());
    clock.advance(Duration.ofMillis(1));
  }

  private void run(WorkContract<String, String> contract) {
    assertThat(worker(contract, contract).runOnce(1_000, TIMEOUT).stoppedBy()).isEmpty();
  }

  private Worker.Builder worker(
      WorkContract<String, String> bad, WorkContract<String, String> good) {
    Worker.Builder worker = flow.store.builder();
    for (var contract : Stream.of(bad, good).distinct().toList()) {
      worker.register(
          FlowFixture.sending(
              contract,
              work ->
                  work.payload().equals("good") && delivered.add(work.key())
                      ? OK
                      : WorkExit.retryBeforeEffect("refused")));
    }
    return worker;
  }
}
