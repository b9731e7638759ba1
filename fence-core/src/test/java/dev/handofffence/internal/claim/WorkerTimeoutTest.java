package dev.handofffence.internal.claim;

import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import dev.handofffence.internal.store.Claim;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the leases of a worker whose timeout differs from the one that the job was enqueued with.
 */
class WorkerTimeoutTest {

  @AutoClose private static final Store store = new Store();

  private final WorkContract<String, String> enqueued =
      Store.testContract(ProviderSafety.IDEMPOTENT).timeout(ofHours(10)).leaseDuration(ofHours(1));

  @ParameterizedTest
  @CsvSource({"PT0.1S, 00:00:00", "PT10M, 00:10:00", "P30D, 01:00:00"})
  void claim_endsWithTheWorkersTimeoutAtTheLatest(Duration timeout, String lease)
      throws SQLException {
    UUID work = store.enqueue(enqueued);
    try (var worker = new SteppedWorker(store, enqueued.timeout(timeout))) {
      worker.claim(work);
    }

    assertThat(store.dispatch(work, "date_trunc('minute', lease_expires_at - leased_at)"))
        .isEqualTo(lease);
  }

  @ParameterizedTest
  @CsvSource({"PT2H, 02:00:00", "PT20H, 20:00:00", "P30D, 30 days"})
  void renewal_endsWithTheWorkersTimeout(Duration timeout, String lease) throws SQLException {
    UUID work = store.enqueue(enqueued);
    try (var worker = new SteppedWorker(store, enqueued.timeout(timeout))) {
      Claim claim = worker.claim(work);
      runFor(timeout.minusMinutes(30), work);

      worker.renew(claim);
    }

    assertThat(store.dispatch(work, "lease_expires_at - leased_at")).isEqualTo(lease);
  }

  @ParameterizedTest
  @CsvSource({"20, 0, 1", "20, 20, 1", "20, 21, 2", "2, 2, 1", "2, 3, 2"})
  void concurrencyLimit_countsALeaseOnceUntilItsTimeoutAndOneLease(
      int timeoutHours, int elapsedHours, int claimable) throws SQLException {
    var limited = enqueued.provider(Provider.named(enqueued.name()).limit(Limit.concurrency(2)));
    store.worker(limited, WorkerFixture.succeeding()).runOnce(1, WorkerFixture.TIMEOUT);
    UUID work = store.enqueue(limited);
    try (var changed = new SteppedWorker(store, limited.timeout(ofHours(timeoutHours)));
        var unchanged = new SteppedWorker(store, limited)) {
      changed.claim(work);
      runFor(ofHours(elapsedHours), work);
      store.enqueue(limited);

      assertThat(unchanged.claimPartitionOf(store.enqueue(limited))).hasSize(claimable);
    }
  }

  private static void runFor(Duration elapsed, UUID work) {
    store.change(
        "dispatch",
        work,
        "leased_at = leased_at - interval '%s', lease_expires_at = now() + interval '20 minutes'"
            .formatted(elapsed));
  }
}
