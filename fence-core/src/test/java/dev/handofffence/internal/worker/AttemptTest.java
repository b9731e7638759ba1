package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.claim.ClaimedWorkFixture;
import dev.handofffence.internal.claim.ContractRow;
import dev.handofffence.internal.claim.Partition;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests when an attempt's lease is first renewed, and when the attempt's start timeout expires. The
 * start timeout is how long a claimed attempt may wait for a thread. After that time, the attempt
 * counts as overdue, and the worker postpones it.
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
   * A job that is close to its deadline gets a shorter lease, which is renewed earlier. The start
   * timeout must still be based on the contract's full lease duration. Otherwise, the worker could
   * postpone the attempt early. Postponing delays the job by five seconds, so the job could miss
   * its deadline.
   */
  @Test
  void nearDeadline_doesNotShortenTheStartTimeout() {
    Attempt attempt = attempt(Duration.ofSeconds(6));

    assertThat(attempt.renewAt()).isEqualTo(CLAIMED_AT + Duration.ofMillis(1_500).toNanos());
    assertThat(attempt.isStartOverdue(attempt.leaseEndsAt())).isFalse();
  }

  private static Attempt attempt(Duration remainingLease) {
    ContractRow contractRow = new ContractRow(1, "notes", "1", "text", "text", LEASE);
    try (Store store = new Store()) {
      WorkDefinition<String, String> executor =
          Body.executor(
              Store.testContract(ProviderSafety.IDEMPOTENT), work -> WorkExit.succeeded("sent"));
      return new Attempt(
          ClaimedWorkFixture.of(new Partition(1, 1, (short) 4), 1, remainingLease),
          contractRow,
          Registration.of(executor),
          new Engine(
              ((WorkerBuilder) store.builder().register(executor)).context(),
              true,
              () -> CompletionSink.NONE,
              () -> {}),
          CLAIMED_AT);
    }
  }
}
