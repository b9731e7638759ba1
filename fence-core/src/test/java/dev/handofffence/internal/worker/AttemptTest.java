package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.dispatch.ClaimedWorkFixture;
import dev.handofffence.internal.dispatch.ContractRow;
import dev.handofffence.internal.dispatch.Partition;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests when an attempt's lease is first renewed, and when the worker stops waiting for the thread
 * pool to start the attempt.
 */
class AttemptTest {

  private static final Duration LEASE = Duration.ofSeconds(30);
  private static final long CLAIMED_AT = 1;

  @Test
  void unstartedAttempt_isOverdueAtTheFirstRenewal() {
    Attempt attempt = attempt(LEASE);

    assertThat(attempt.renewAt()).isEqualTo(CLAIMED_AT + Duration.ofSeconds(12).toNanos());
    assertThat(attempt.isStartOverdue(attempt.renewAt())).isTrue();
  }

  /**
   * A job that is close to its deadline has a shorter lease, which is renewed earlier. If the
   * worker stopped waiting at that renewal, it would postpone the job past the deadline.
   */
  @Test
  void nearDeadline_doesNotShortenTheStartTimeout() {
    Attempt attempt = attempt(Duration.ofSeconds(6));

    assertThat(attempt.renewAt()).isEqualTo(CLAIMED_AT + Duration.ofMillis(1_500).toNanos());
    assertThat(attempt.isStartOverdue(attempt.leaseEndsAt())).isFalse();
  }

  private static Attempt attempt(Duration remainingLease) {
    ContractRow contractRow =
        new ContractRow(1, "notes", "1", "text", "text", ProviderSafety.IDEMPOTENT, LEASE);
    try (Store store = new Store()) {
      WorkExecutor<String, String> executor =
          Body.executor(
              Store.definition(ProviderSafety.IDEMPOTENT), work -> WorkExit.succeeded("sent"));
      return new Attempt(
          ClaimedWorkFixture.of(new Partition(1, 1, (short) 4), 1, remainingLease),
          contractRow,
          Registration.of(executor),
          new Engine(
              ((WorkerBuilder) store.builder().register(executor)).context(),
              true,
              partition -> {},
              () -> {}),
          CLAIMED_AT);
    }
  }
}
