package dev.handofffence.cli;

import dev.handofffence.operator.WorkerView;
import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;

/** Tells in a few lines how a store is. */
@Command(name = "status", description = "Says which store this is, and how it is.")
final class StatusCommand extends StoreCommand {

  private static final Duration LOST = Duration.ofSeconds(60);

  @Override
  public Integer call() throws SQLException {
    WorkStore store = WorkStore.of(login.dataSource());
    List<WorkerView> workers = operator().workers();
    Rows.of("store", "epoch", "logins", "workers", "scopes", "waiting", "suspended", "failed")
        .add(
            store.storeId(),
            store.epoch(),
            RolesSql.hasRestrictedLogins(login.dataSource()) ? "one for each service" : "one",
            workers.stream()
                .filter(worker -> worker.stoppedAt().isEmpty())
                .filter(worker -> worker.sinceHeartbeat().compareTo(LOST) < 0)
                .count(),
            operator().scopes().size(),
            count("READY"),
            count("SUSPENDED"),
            count("FAILED"))
        .printOne(out(), asJson);
    return Exit.DONE;
  }

  private long count(String state) {
    return operator().counts().stream()
        .filter(count -> count.state().name().equals(state))
        .mapToLong(count -> count.count())
        .sum();
  }
}
