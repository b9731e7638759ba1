package dev.handofffence.internal.command;

import static dev.handofffence.generated.Tables.WORK_STATE;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.query.OperatorSql;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkRevision;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;

/** Collects the jobs that a dry run finds. Not thread-safe. */
public final class Previews {

  static final Script READ_LABELS = Script.of(OperatorSql.USE_SCOPE, CommandSql.LABELS);

  private final List<WorkRevision> jobs = new ArrayList<>();
  private final Map<String, Long> counts = new HashMap<>();
  private final Map<Consequence, Long> consequences = new EnumMap<>(Consequence.class);

  /** Returns the result of {@link #READ_LABELS} by job ID. */
  static Map<UUID, String> labels(Results results) {
    Map<UUID, String> labels = new HashMap<>();
    for (Row row : results.of(CommandSql.LABELS)) {
      labels.put(row.get(WORK_STATE.WORK_ID), row.get(CommandSql.LABEL));
    }
    return labels;
  }

  /** Reads the labels of some jobs of one scope, and adds the jobs. */
  public void add(
      DataSource dataSource, Command command, String scope, Map<Job, Consequence> found) {
    Binds binds = command.bindJobs(scope, found.keySet().stream().map(Job::id).toList());
    Map<UUID, String> labels =
        labels(
            AutocommitConnection.with(
                dataSource,
                "The command " + command.kind(),
                c -> RoundTrip.execute(c, READ_LABELS, binds)));
    found.forEach(
        (job, consequence) ->
            add(
                new CommandBatch.Previewed(
                    WorkRevision.of(scope, job.id(), job.revision()),
                    labels.getOrDefault(job.id(), ""),
                    consequence)));
  }

  void add(CommandBatch.Previewed work) {
    consequences.merge(work.consequence(), 1L, Long::sum);
    add(work.job(), work.label());
  }

  void add(WorkRevision job, String label) {
    jobs.add(job);
    counts.merge(label, 1L, Long::sum);
  }

  public Preview build() {
    return Preview.of(jobs, counts, consequences);
  }
}
