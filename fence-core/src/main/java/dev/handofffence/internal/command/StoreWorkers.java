package dev.handofffence.internal.command;

import dev.handofffence.internal.query.OperatorContext;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.operator.WorkerAdmin;
import dev.handofffence.operator.WorkerView;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/** The implementation of {@link WorkerAdmin}. */
public record StoreWorkers(OperatorContext context) implements WorkerAdmin {

  @Override
  public List<WorkerView> list() {
    return context.queryStore(WorkerAdminSql.LIST).map(WorkerAdminSql::view);
  }

  @Override
  public boolean drain(UUID workerId) {
    return setDraining(workerId, true);
  }

  @Override
  public boolean resume(UUID workerId) {
    return setDraining(workerId, false);
  }

  private boolean setDraining(UUID workerId, boolean drain) {
    Objects.requireNonNull(workerId, "workerId");
    if (context.dryRun()) {
      return list().stream()
          .anyMatch(worker -> worker.workerId().equals(workerId) && worker.stoppedAt().isEmpty());
    }
    context.verifyStore();
    Binds binds =
        new Binds().set(WorkerAdminSql.WORKER_ID, workerId).set(WorkerAdminSql.DRAIN, drain);
    return context.tryUpdate(
        "Draining or resuming a worker",
        WorkerAdminSql.LOCK_EPOCH,
        WorkerAdminSql.SET_DRAINING,
        binds);
  }
}
