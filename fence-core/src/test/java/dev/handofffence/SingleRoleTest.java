package dev.handofffence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.Application.Executor;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The schema owner performs every operation. Row-level security still applies to it. */
@Timeout(300)
class SingleRoleTest {

  private static final String JOBS = "SELECT count(*) FROM durable.work";

  @AutoClose private final SingleRoleDatabase owner = new SingleRoleDatabase();
  private final WorkQueue queue = WorkQueue.of(owner.dataSource());
  private final DSLContext db = DSL.using(owner.dataSource(), SQLDialect.POSTGRES);

  @Test
  void singleRole_supportsWholeLifecycle() {
    WorkContract<String, String> contract = Application.contract(ProviderSafety.MANUAL_RESOLUTION);
    db.transaction(
        tx -> {
          queue.in(tx).enqueue(contract.request("order-1", "a note"));
          queue.in(tx).scope("tenant-2").enqueue(contract.request("order-1", "a note"));
        });

    assertThat(
            Worker.builder(queue)
                .register(
                    new Executor<>(
                        contract,
                        work ->
                            work.handOff(tx -> true)
                                .thenSend(
                                    key -> {
                                      if (work.scope().equals("tenant-2")) {
                                        throw new IllegalStateException("no response");
                                      }
                                      return "sent";
                                    })))
                .runOnce(10, Duration.ofMinutes(5))
                .attempts())
        .isEqualTo(2);
    WorkOperator.of(owner.dataSource())
        .resolve(
            WorkFilter.byState(WorkState.SUSPENDED),
            Evidence.applied("seen"),
            AuditInfo.reason("seen"));

    assertThat(queue.find(contract, "order-1").orElseThrow().result()).contains("sent");
    assertThat(queue.scope("tenant-2").find(contract, "order-1").orElseThrow().result())
        .contains("seen");
    assertThat(WorkStore.of(owner.dataSource()).deploy().check()).isEmpty();
  }

  @Test
  void rowLevelSecurity_appliesToOwner() {
    WorkContract<String, String> contract = Application.contract(ProviderSafety.IDEMPOTENT);
    queue.enqueueAndCommit(contract.request("order-1", "a note"));

    assertThat(db.fetchValue(JOBS)).isEqualTo(0L);
    assertThat(DSL.using(owner.superuser(), SQLDialect.POSTGRES).fetchValue(JOBS)).isEqualTo(1L);
  }

  @Test
  void cancellation_worksWithSingleRole() {
    WorkContract<String, String> contract = Application.contract(ProviderSafety.IDEMPOTENT);
    queue.enqueueAndCommit(contract.request("order-1", "a note"));

    assertThat(queue.cancel(contract, "order-1").orElseThrow().state())
        .isEqualTo(WorkState.CANCELED);
  }
}
