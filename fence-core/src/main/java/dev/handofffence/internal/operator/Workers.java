package dev.handofffence.internal.operator;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.operator.WorkerView;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/** Lists, drains and resumes workers. */
record Workers(OperatorContext context) {

  List<WorkerView> list() {
    context.store();
    return context
        .query(WorkerListSql.LIST, new Binds().set(WorkerListSql.LIMIT, OperatorContext.MAX_ROWS))
        .of(WorkerListSql.WORKERS)
        .map(WorkerListSql::view);
  }

  boolean setDraining(UUID workerId, boolean drain) {
    Objects.requireNonNull(workerId, "workerId");
    if (context.dryRun()) {
      return list().stream()
          .anyMatch(w -> w.workerId().equals(workerId) && w.stoppedAt().isEmpty());
    }
    context.store();
    Binds binds =
        new Binds().set(WorkerListSql.WORKER_ID, workerId).set(WorkerListSql.DRAIN, drain);
    return AutocommitConnection.with(
        context.dataSource(),
        "Draining or resuming a worker",
        connection ->
            !RoundTrip.execute(connection, WorkerListSql.REQUEST, binds)
                .of(WorkerListSql.SET_DRAINING)
                .isEmpty());
  }
}
