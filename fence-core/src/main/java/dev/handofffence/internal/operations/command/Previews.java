package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.WORK_STATE;

import dev.handofffence.internal.command.Command;
import dev.handofffence.internal.lifecycle.Job;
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

  /**
   * The number of jobs per label. A label is the name under which the preview groups a job: its
   * contract, usually followed by its status and code.
   */
  private final Map<String, Long> counts = new HashMap<>();

  private final Map<Consequence, Long> consequences = new EnumMap<>(Consequence.class);
  private final List<UUID> providerKeys = new ArrayList<>();

  /** How many of the jobs would be sent although an earlier attempt may have sent a request. */
  private long sentAgain;

  private boolean hasPlannedLookup;
  private boolean hasUnidentifiedSuccess;

  /** What a command would do to a job. */
  public record Entry(Job job, Consequence consequence) {}

  /** Reads what a preview shows about some jobs of one scope, and adds the jobs. */
  public void add(Connection connection, Command command, String scope, List<Entry> found)
      throws SQLException {
    if (found.isEmpty()) {
      return;
    }
    Binds binds = command.bindJobs(scope, found.stream().map(each -> each.job.id()).toList());
    Map<UUID, Row> rows = new HashMap<>();
    Script read = Script.of(ScopedSql.USE_SCOPE, BulkCommandSql.LABELS);
    for (Row row : RoundTrip.execute(connection, read, binds).of(BulkCommandSql.LABELS)) {
      rows.put(row.get(WORK_STATE.WORK_ID), row);
    }
    for (Entry entry : found) {
      Row row = rows.get(entry.job.id());
      if (row != null) { // unless the job has just been deleted
        add(
            WorkRevision.of(scope, entry.job.id(), entry.job.revision()),
            row.get(BulkCommandSql.LABEL));
        consequences.merge(entry.consequence, 1L, Long::sum);
        providerKeys.add(row.get(WORK_STATE.PROVIDER_KEY));
        sentAgain += entry.consequence.isSent() && entry.job.mayHaveSent() ? 1 : 0;
        hasPlannedLookup |= row.get(WORK_STATE.NEXT_LOOKUP_AT) != null;
      }
    }
  }

  void add(WorkRevision job, String label) {
    jobs.add(job);
    counts.merge(label, 1L, Long::sum);
  }

  /**
   * Notes that the command would give a job a success with neither a reference nor a result. The
   * preview points that out, because the application may be unable to refund such a payment.
   */
  void addUnidentifiedSuccess() {
    hasUnidentifiedSuccess = true;
  }

  public Preview build() {
    return Preview.of(
        jobs,
        counts,
        consequences,
        sentAgain,
        providerKeys,
        hasPlannedLookup,
        hasUnidentifiedSuccess);
  }
}
