package dev.handofffence.batch;

import static dev.handofffence.fixture.WorkerFixture.TIMEOUT;
import static dev.handofffence.fixture.WorkerFixture.fastPolling;
import static dev.handofffence.fixture.WorkerFixture.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;

/** The base of the tests in which {@link Payouts} sends files to a {@link Bank}. */
abstract class BatchFixture {

  static final AuditInfo AUDIT = AuditInfo.reason("checked").actor("olga");
  static final String PAID = "SUCCEEDED/YES";

  /** Skips the waits of retries, lookups and circuits. */
  private static final String SKIP_WAITS =
      """
      UPDATE durable.dispatch SET due_at = now() WHERE state = 'ready' AND due_at > now() AND lease_generation > 0;
      UPDATE durable.dispatch
      SET reconcile_at = now(), due_at = due_at - interval '6 minutes', quiet_since = now() - interval '6 minutes'
      WHERE reason = 'reconciliation_required';
      UPDATE durable.provider_state SET open_until = now() WHERE open_until > now()
      """;

  @AutoClose final Store store = new Store(Payouts.SELLERS);
  final Payouts payouts = new Payouts();
  final Bank bank = payouts.bank;
  final WorkQueue queue = store.queue();

  @BeforeEach
  void addSellers() {
    store.database.execute(Payouts.ADD_SELLERS);
  }

  void enqueue(int count) {
    payouts.enqueue(queue, count);
  }

  void cancel(String key) {
    queue.cancel(payouts.contract, key);
  }

  Worker.Builder worker(WorkDefinition<?, ?>... definitions) {
    return fastPolling(store.builder()).register(definitions);
  }

  /** Runs at most the given number of claims, and the lookups and callbacks that are due. */
  void run(int maxJobs) {
    assertThat(worker(payouts.definition()).runOnce(maxJobs, TIMEOUT).stoppedBy()).isEmpty();
  }

  /** Runs workers until every job has finished, is pending or needs an operator. */
  void settle() {
    for (int round = 0; round < 10 && !isAtRest(); round++) {
      store.database.execute(SKIP_WAITS);
      run(10_000);
    }
  }

  boolean isAtRest() {
    return count("state IN ('ready', 'leased') OR reason = 'reconciliation_required'") == 0;
  }

  /** Counts the unfinished jobs that match a condition. */
  int count(String condition) {
    return Integer.parseInt(
        store.database.queryValue("SELECT count(*) FROM durable.dispatch WHERE " + condition));
  }

  void assertAllPaid(int count) {
    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, (long) count));
  }

  void untilPaid(int count) {
    until(() -> bank.books.size() >= count && isAtRest());
  }

  String historyOf(String key) {
    return store.history(payouts.find(key).workId());
  }

  /** Runs an action once while the file is being built, which takes so long that the check asks. */
  void whileTheFileIsBuilt(Runnable action) {
    AtomicBoolean hasRun = new AtomicBoolean();
    bank.beforeSendCheck =
        () -> {
          if (!hasRun.getAndSet(true)) {
            Background.run(action).join();
            pass(Duration.ofMillis(150));
          }
        };
  }

  static void pass(Duration time) {
    await().pollDelay(time).atMost(TIMEOUT).until(() -> true);
  }
}
