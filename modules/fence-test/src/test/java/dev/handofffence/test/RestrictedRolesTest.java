package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Work;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.test.ChargeCard.Charge;
import java.util.UUID;
import org.jooq.DSLContext;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.Test;

/**
 * Verifies that {@code @FenceTest(restrictedRoles = true)} runs a test with only the privileges of
 * the runtime role.
 */
@FenceTest(restrictedRoles = true)
final class RestrictedRolesTest {

  private final FakeProvider<String> bank = FakeProvider.returning(() -> "ch_1");
  private final Charge charge = new Charge(UUID.randomUUID(), 4711, 1999);

  @Test
  void runtimeRole_runsJobsWithoutOwningTheSchema(TestWorker worker, DSLContext db) {
    worker.register(ChargeCard.definition((key, charge) -> bank.call(key)));
    assertThat(worker.run(ChargeCard.CONTRACT.request("order-1", charge)).state())
        .isEqualTo(WorkState.SUCCEEDED);
    assertThatThrownBy(() -> db.execute("delete from durable.work"))
        .isInstanceOf(DataAccessException.class);
  }

  @Test
  void enqueuedJob_isVisibleBeforeCommit(TestWorker worker, WorkQueue queue, DSLContext db) {
    queue.enqueueAndCommit(ChargeCard.CONTRACT.request("order-1", charge));
    db.transaction(tx -> {
      queue.in(tx).enqueue(ChargeCard.CONTRACT.request("order-2", charge));
      assertThat(worker.enqueued(tx, ChargeCard.CONTRACT))
          .extracting(Work::key)
          .containsExactly("order-1", "order-2");
    });
  }
}
