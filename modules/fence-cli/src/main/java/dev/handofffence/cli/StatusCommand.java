package dev.handofffence.cli;

import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkStatus;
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
            count(counts, WorkStatus.SCHEDULED),
            count(counts, WorkStatus.BLOCKED),
            count(counts, WorkStatus.QUEUED),
            count(counts, WorkStatus.RUNNING),
            count(counts, WorkStatus.RETRYING),
            count(counts, WorkStatus.CHECKING),
            count(counts, WorkStatus.PENDING),
            counts.stream().filter(WorkCount::needsAttention).mapToLong(WorkCount::count).sum(),
            count(counts, WorkStatus.FAILED))
        .printOne(out(), asJson);
    return ExitCode.OK;
  }

  private static long count(List<WorkCount> counts, WorkStatus status) {
    return counts.stream()
        .filter(count -> count.status() == status)
        .mapToLong(count -> count.count())
        .sum();
  }
}
