package dev.handofffence.cli;

import dev.handofffence.operator.WorkerView;
import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import java.util.List;
import picocli.CommandLine.Command;

@Command(name = "status", description = "Shows the store ID, the epoch, and worker and job counts.")
final class StatusCommand extends StoreCommand {

  @Override
  public Integer call() throws SQLException {
    WorkStore store = WorkStore.of(database.dataSource());
    List<WorkerView> workers = operator().workers();
    Rows.of("store", "epoch", "roles", "workers", "scopes", "ready", "suspended", "failed")
        .add(
            store.storeId(),
            store.epoch(),
            RolesSql.hasRestrictedRoles(database.dataSource()) ? "restricted" : "single",
            workers.stream()
                .filter(worker -> worker.stoppedAt().isEmpty())
                .filter(worker -> !worker.isLost())
                .count(),
            operator().scopes().size(),
            count("READY"),
            count("SUSPENDED"),
            count("FAILED"))
        .printOne(out(), asJson);
    return Exit.OK;
  }

  private long count(String state) {
    return operator().counts().stream()
        .filter(count -> count.state().name().equals(state))
        .mapToLong(count -> count.count())
        .sum();
  }
}
