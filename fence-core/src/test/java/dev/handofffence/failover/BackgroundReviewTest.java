package dev.handofffence.failover;

import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Waits;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a running worker reviews jobs after a failover. The worker polls only once an hour, so
 * a review that waits for the next poll fails the test.
 *
 * <p>{@link Merchant} enqueues four jobs per order. Their states are listed in this sequence:
 * IDEMPOTENT, PROVIDER_KEYED, RECONCILE_BEFORE_RETRY, MANUAL_RESOLUTION.
 */
@Tag("slow")
class BackgroundReviewTest {
  private static final Duration NEVER = Duration.ofHours(1);

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  private final Merchant merchant =
      new Merchant(
          database.owner(),
          database.pool(DurableDatabase.RUNTIME),
          database.pool(DurableDatabase.DISPATCHER),
          database.pool(DurableDatabase.OPERATOR));

  @Test
  void idleWorker_reviewsTheBacklog() {
    merchant.unreachable = true;
    for (ProviderSafety safety : ProviderSafety.values()) {
      merchant.queue.enqueueAndCommit(
          Merchant.contract(safety)
              .request("order", "10 EUR")
              .retryPolicy(
                  RetryPolicy.maxAttempts(2)
                      .backoff(Duration.ofHours(3), Duration.ofHours(3))
                      .jitter(0)));
    }
    merchant.run();

    Worker worker = startIdleWorker();
    try (worker) {
      failOver();

      awaitStates("order", READY, READY, SUSPENDED, SUSPENDED);
    }
  }

  @Test
  void jobsOfAReplayPeriod_runWithoutWaitingForAPoll() {
    Worker worker = startIdleWorker();
    try (worker) {
      failOver();

      // The first enqueue detects the failover, which the worker does not know of yet.
      for (String order : List.of("first", "second", "third")) {
        merchant.enqueue(order);

        awaitStates(order, SUCCEEDED, SUCCEEDED, SUSPENDED, SUSPENDED);
        assertThat(merchant.charges(order)).containsExactly(1, 1, 0, 0);
      }
    }
  }

  @Test
  void backlogOfSeveralBatches_isReviewedAndRunOnce() {
    var contract = Merchant.contract(ProviderSafety.PROVIDER_KEYED);
    merchant.queue.enqueueAllAndCommit(
        IntStream.range(0, 450).mapToObj(i -> contract.request("order-" + i, "10 EUR")).toList());
    failOver();

    Worker worker = merchant.worker().pollInterval(NEVER, NEVER).start();
    try (worker) {
      Waits.until(database, "SELECT count(*) = 0 FROM durable.dispatch");
    }

    assertThat(merchant.totalCharges(ProviderSafety.PROVIDER_KEYED)).isEqualTo(450);
    assertThat(database.queryValue("SELECT count(*) FROM durable.outcome WHERE kind = 'lost'"))
        .isEqualTo("450");
  }

  /** Whichever scope comes first in the index, one batch reaches all of them. */
  @Test
  void largeScope_doesNotDelayTheReviewOfOthers() {
    var contract = Merchant.contract(ProviderSafety.PROVIDER_KEYED);
    for (String scope : List.of("a", "b", "c", "d")) {
      merchant
          .queue
          .scope(scope)
          .enqueueAllAndCommit(
              IntStream.range(0, 300)
                  .mapToObj(i -> contract.request("order-" + i, "10 EUR"))
                  .toList());
    }
    failOver();

    merchant.review();

    assertThat(
            database.queryValue(
                """
                SELECT string_agg(jobs::text, ' ')
                FROM (SELECT count(*) AS jobs FROM durable.outcome
                      WHERE xmin::text::bigint = (SELECT min(xmin::text::bigint) FROM durable.outcome) GROUP BY scope_key) batch
                """))
        .isEqualTo("50 50 50 50");
    assertThat(database.queryValue("SELECT count(*) FROM durable.outcome")).isEqualTo("1200");
  }

  @Test
  void moreScopesThanOneQueryVisits_areAllReviewed() {
    WorkRows.of(database, Merchant.contract(ProviderSafety.PROVIDER_KEYED))
        .inScopes("'scope-' || n")
        .write(1_100);
    failOver();

    merchant.review();

    assertThat(database.queryValue("SELECT count(DISTINCT scope_key) FROM durable.outcome"))
        .isEqualTo("1100");
  }

  @Test
  void scheduledJobs_doNotDelayTheReviewOfDueOnes() {
    var contract = Merchant.contract(ProviderSafety.PROVIDER_KEYED);
    merchant
        .queue
        .scope("scheduled")
        .enqueueAllAndCommit(
            IntStream.range(0, 1_000)
                .mapToObj(i -> contract.request("order-" + i, "10 EUR").delay(NEVER.plusSeconds(i)))
                .toList());
    merchant.queue.enqueueAllAndCommit(
        IntStream.range(0, 100).mapToObj(i -> contract.request("order-" + i, "10 EUR")).toList());
    failOver();

    merchant.review();

    assertThat(
            database.queryValue(
                "SELECT concat(count(*), ' in ', count(DISTINCT xmin::text)) FROM durable.outcome"))
        .isEqualTo("100 in 1");
    assertThat(database.queryValue("SELECT min(failover_no) FROM durable.dispatch")).isEqualTo("1");
  }

  private Worker startIdleWorker() {
    Worker worker = merchant.worker().pollInterval(NEVER, NEVER).start();
    Waits.until(database, "SELECT count(*) = 1 FROM durable.worker WHERE idle_until > now()");
    return worker;
  }

  private void awaitStates(String order, WorkState... states) {
    await()
        .atMost(Merchant.TIMEOUT)
        .untilAsserted(() -> assertThat(merchant.states(order)).containsExactly(states));
  }

  /** Simulates an asynchronous promotion, which the workers cannot confirm. */
  private void failOver() {
    database.execute("UPDATE durable.server SET timeline = 0");
  }
}
