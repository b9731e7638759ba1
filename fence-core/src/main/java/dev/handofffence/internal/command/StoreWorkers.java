package dev.handofffence.internal.command;

import dev.handofffence.internal.query.OperatorContext;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.operator.AuditInfo;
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
  public boolean drain(UUID workerId, AuditInfo audit) {
    return setDraining(workerId, true, audit);
  }

  @Override
  public boolean resume(UUID workerId, AuditInfo audit) {
    return setDraining(workerId, false, audit);
  }

  private boolean setDraining(UUID workerId, boolean drain, AuditInfo audit) {
    Objects.requireNonNull(workerId, "workerId");
    if (context.dryRun()) {
      return list().stream()
          .anyMatch(worker -> worker.workerId().equals(workerId) && worker.stoppedAt().isEmpty());
    }
    Command command =
        Command.of(context, drain ? "drain_worker" : "resume_worker", audit)
            .withArguments("worker=" + workerId);
    Binds binds =
        new Binds().set(WorkerAdminSql.WORKER_ID, workerId).set(WorkerAdminSql.DRAIN, drain);
    Script change = WorkerAdminSql.LOCK_EPOCH.then(Script.of(WorkerAdminSql.SET_DRAINING));
    return !command
        .execute(context.dataSource(), null, change, binds)
        .of(WorkerAdminSql.SET_DRAINING)
        .isEmpty();
  }
}
