package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkQueue;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests the first connection to a store that is down or silent, with a simulated clock. */
@Timeout(300)
class RemoteStoreTest {

  private final WorkQueue queue =
      WorkQueue.builder(DSL.using(new PGSimpleDataSource(), SQLDialect.POSTGRES))
          .storeId(UUID.randomUUID())
          .epoch(UUID.randomUUID())
          .build();
  private final AtomicInteger attempts = new AtomicInteger();
  private final AtomicLong now = new AtomicLong();

  @Test
  void failedAttempt_namesTheStoreAndIsRepeatedByTheNextCall() {
    RemoteStore store =
        new RemoteStore(
            "eu2",
            () -> {
              if (attempts.incrementAndGet() == 1) {
                throw new FenceException(Problem.SCHEMA_MISSING);
              }
              return queue;
            },
            now::get);

    assertThatThrownBy(store::get).hasMessageContainingAll("DUR400", "'eu2'");
    assertThat(store.get()).isSameAs(queue);
    assertThat(store.get()).isSameAs(queue);
    assertThat(attempts).hasValue(2);
  }

  @Test
  void silentAttempt_isSharedByItsCallersAndThenReplaced() {
    Semaphore answer = new Semaphore(0);
    AtomicLong step = new AtomicLong(Duration.ofSeconds(6).toNanos());
    RemoteStore store =
        new RemoteStore(
            "eu2",
            () -> {
              if (attempts.incrementAndGet() == 1) {
                answer.acquireUninterruptibly(); // as a socket does
              }
              return queue;
            },
            () -> now.getAndAdd(step.get()));

    try {
      for (int call = 0; call < 2; call++) {
        assertThatThrownBy(store::get).hasMessageContainingAll("DUR103", "'eu2'");
        Eventually.that(() -> assertThat(attempts).hasValue(1));
      }
      step.set(0);
      now.addAndGet(Duration.ofSeconds(30).toNanos());

      assertThat(store.get()).isSameAs(queue);
    } finally {
      answer.release();
    }
  }
}
