package dev.handofffence.surface;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.surface.Application.Executor;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The login that owns the schema deploys it, accepts, runs and decides. Row-level security is
 * forced on it all the same: it sees the rows of the scopes that a transaction names, and no
 * others.
 */
@Timeout(300)
class SingleRoleTest {

  private static final String WORKS = "SELECT count(*) FROM durable.work";

  private final SingleRoleDatabase owner = new SingleRoleDatabase();
  private final WorkQueue queue = WorkQueue.of(owner.login());
  private final DSLContext db = DSL.using(owner.login(), SQLDialect.POSTGRES);

  @AfterEach
  void close() {
    owner.close();
  }

  @Test
  void oneLogin_doesEverything() {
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
                                        throw new IllegalStateException("no answer");
                                      }
                                      return "sent";
                                    })))
                .runOnce(10, Duration.ofMinutes(5))
                .attempts())
        .isEqualTo(2);
    WorkOperator.of(owner.login())
        .resolve(
            WorkFilter.byState(WorkState.SUSPENDED),
            Evidence.applied("seen"),
            AuditInfo.reason("seen"));

    assertThat(queue.find(contract, "order-1").orElseThrow().result()).contains("sent");
    assertThat(queue.scope("tenant-2").find(contract, "order-1").orElseThrow().result())
        .contains("seen");
    assertThat(WorkStore.of(owner.login()).deploy().check()).isEmpty();
  }

  @Test
  void rowsOfScopesThatWereNotNamed_areHiddenFromTheOwner() {
    WorkContract<String, String> contract = Application.contract(ProviderSafety.IDEMPOTENT);
    queue.enqueueAndCommit(contract.request("order-1", "a note"));

    assertThat(db.fetchValue(WORKS)).isEqualTo(0L);
    assertThat(DSL.using(owner.superuser(), SQLDialect.POSTGRES).fetchValue(WORKS)).isEqualTo(1L);
  }

  @Test
  void cancellation_needsNoOtherLogin() {
    WorkContract<String, String> contract = Application.contract(ProviderSafety.IDEMPOTENT);
    queue.enqueueAndCommit(contract.request("order-1", "a note"));

    assertThat(queue.cancel(contract, "order-1").orElseThrow().state())
        .isEqualTo(WorkState.CANCELED);
  }
}
