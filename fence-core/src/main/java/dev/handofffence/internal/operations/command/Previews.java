package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.WORK_STATE;

import dev.handofffence.internal.command.Command;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkRevision;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Collects the jobs that a dry run finds. Not thread-safe. */
public final class Previews {

  private final List<WorkRevision> jobs = new ArrayList<>();
  private final Map<String, Long> counts = new HashMap<>();
  private final Map<Consequence, Long> consequences = new EnumMap<>(Consequence.class);

  /** Reads the labels of some jobs of one scope, and adds the jobs. */
  public void add(
      Connection connection, Command command, String scope, Map<WorkRevision, Consequence> found)
      throws SQLException {
    if (found.isEmpty()) {
      return;
    }
    Binds binds =
        command.bindJobs(scope, found.keySet().stream().map(WorkRevision::workId).toList());
    Map<UUID, String> labels = new HashMap<>();
    Script read = Script.of(ScopedSql.USE_SCOPE, BulkCommandSql.LABELS);
    for (Row row : RoundTrip.execute(connection, read, binds).of(BulkCommandSql.LABELS)) {
      labels.put(row.get(WORK_STATE.WORK_ID), row.get(BulkCommandSql.LABEL));
    }
    found.forEach(
        (job, consequence) -> {
          consequences.merge(consequence, 1L, Long::sum);
          add(job, labels.getOrDefault(job.workId(), ""));
        });
  }

  void add(WorkRevision job, String label) {
    jobs.add(job);
    counts.merge(label, 1L, Long::sum);
  }

  public Preview build() {
    return Preview.of(jobs, counts, consequences);
  }
}
