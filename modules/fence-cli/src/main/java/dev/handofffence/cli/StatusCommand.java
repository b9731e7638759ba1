package dev.handofffence.cli;

import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkerView;
import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import java.util.List;
import picocli.CommandLine.Command;

/** The {@code fence status} command, which prints a short summary of the store. */
@Command(name = "status", description = "Shows the store ID, the epoch, and worker and job counts.")
final class StatusCommand extends StoreCommand {

  @Override
  public Integer call() throws SQLException {
    WorkStore store = WorkStore.of(database.dataSource());
    List<WorkerView> workers = operator().workers().list();
    List<WorkCount> counts = operator().counts();
    Rows.of(
            "store",
            "epoch",
            "roles",
            "workers",
            "scopes",
            "scheduled",
            "blocked",
            "queued",
            "running",
            "retrying",
            "checking",
            "pending",
            "needsAttention",
            "failed")
        .add(
            store.storeId(),
            store.epoch(),
            RolesSql.hasRestrictedRoles(database.dataSource()) ? "restricted" : "single",
            workers.stream()
                .filter(worker -> worker.stoppedAt().isEmpty())
                .filter(worker -> !worker.isLost())
                .count(),
            operator().scopes().size(),
            count(counts, DisplayStatus.SCHEDULED),
            count(counts, DisplayStatus.BLOCKED),
            count(counts, DisplayStatus.QUEUED),
            count(counts, DisplayStatus.RUNNING),
            count(counts, DisplayStatus.RETRYING),
            count(counts, DisplayStatus.CHECKING),
            count(counts, DisplayStatus.PENDING),
            counts.stream().filter(WorkCount::needsAttention).mapToLong(WorkCount::count).sum(),
            count(counts, DisplayStatus.FAILED))
        .printOne(out(), asJson);
    return ExitCode.OK;
  }

  private static long count(List<WorkCount> counts, DisplayStatus status) {
    return counts.stream()
        .filter(count -> count.status() == status)
        .mapToLong(count -> count.count())
        .sum();
  }
}
