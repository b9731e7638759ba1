package dev.handofffence.test;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Plays late evidence for a replaced job, as docs/guides/testing.md shows. */
@FenceTest(migrations = {})
class LateSuccessTest {
  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, MANUAL_RESOLUTION);

  private final FakeProvider<String> provider = FakeProvider.returning(() -> "ch_2");

  @Test
  void lateSuccess_cancelsTheReplacement(TestWorker worker, WorkQueue queue, DataSource database) {
    worker.register(charge());
    Work<String, String> first = worker.run(CHARGE.request("order-1", "expired card"));
    queue.replace(CHARGE, CHARGE.request(first.key(), "new card"));

    Outcome<String> paid = Outcome.applied("ch_1", "ch_1");
    queue.reportOutcome(CHARGE, first.providerKey(), "ch_1", paid);
    worker.advance(Duration.ofDays(1));
    AuditInfo audit = AuditInfo.reason("asked the bank");
    WorkOperator.of(database).resolve(WorkFilter.byId(first.workId()), paid, audit);
    worker.runDue();

    assertThat(provider.effects()).isEmpty();
    assertThat(worker.enqueued(CHARGE)).anyMatch(job -> job.state() == WorkState.CANCELED);
  }

  private WorkDefinition<String, String> charge() {
    return WorkDefinition.of(CHARGE)
        .alwaysAuthorized()
        .send(job ->
            job.payload().equals("expired card")
                ? Outcome.rejected("card_declined", "ch_1")
                : Outcome.applied(provider.call(job.providerKey())));
  }
}
