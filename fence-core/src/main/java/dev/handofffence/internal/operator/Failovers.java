package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.FAILOVER;

import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.Change;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.Jobs;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.ScopeView;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Lists and acknowledges failovers, and prepares switchovers. */
record Failovers(OperatorContext context) {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private record Snapshot(
      int id,
      Instant detectedAt,
      FailoverView.Kind kind,
      boolean lossless,
      Optional<Instant> acknowledgedAt,
      Optional<String> actor,
      Optional<String> reason)
      implements FailoverView {}

  List<FailoverView> list() {
    return context.queryStore(FailoverSql.LIST).map(Failovers::view);
  }

  void acknowledge(int id, AuditInfo audit) {
    Binds binds = bindExisting(id, audit);
    if (!context.dryRun()) {
      execute(FailoverSql.ACKNOWLEDGE, binds);
    }
  }

  /**
   * Records that a failover lost no data, and returns the number of jobs that are no longer
   * ambiguous.
   */
  long confirmNoDataLoss(int id, AuditInfo audit) {
    Binds binds = bindExisting(id, audit);
    if (!context.dryRun()) {
      execute(FailoverSql.CONFIRM_NO_DATA_LOSS, binds);
    }
    Change.Audit history = context.command("no_data_loss", audit).forHistory();
    long cleared = 0;
    for (ScopeView scope : context.allScopes()) {
      for (Statement query :
          List.of(FailoverSql.UNFINISHED_IN_DOUBT, FailoverSql.FINISHED_IN_DOUBT)) {
        for (JobPages pages = new JobPages(query, scope.scope()); pages.hasNext(); ) {
          cleared +=
              review(scope.scope(), pages, history).stream()
                  .filter(job -> job.isAmbiguousOnlyBy(id))
                  .count();
        }
      }
    }
    return cleared;
  }

  /** Reviews the next page of jobs in a transaction, and returns the jobs as they were. */
  private Collection<Job> review(String scope, JobPages pages, Change.Audit history) {
    return LockTimeouts.inTransaction(
        context.dataSource(),
        "Reviewing jobs after a failover",
        transaction -> {
          if (context.dryRun()) {
            return pages.next(transaction, /* lock= */ false);
          }
          Script begin = CommandSql.BEGIN.then(CommandSql.LOCK_SCOPE);
          RoundTrip.execute(transaction, begin, OperatorSql.binds(scope));
          Collection<Job> jobs = pages.next(transaction, /* lock= */ true);
          Jobs.write(
              transaction,
              jobs.stream().map(job -> Jobs.change(job, new Cause.Review(), history)).toList());
          return jobs;
        });
  }

  /**
   * Keeps all workers from claiming jobs for the given duration, and waits for the running attempts
   * to finish. Returns false if they are still running after half of that duration.
   */
  boolean prepareSwitchover(Duration pause, BooleanSupplier isDrained) {
    Arguments.between("pause", pause, Duration.ofSeconds(1), Duration.ofHours(1));
    context.verifyStore();
    if (context.dryRun()) {
      return isDrained.getAsBoolean();
    }
    execute(
        FailoverSql.PREPARE_SWITCHOVER,
        new Binds().set(FailoverSql.PAUSE_MICROS, TimeUnit.MICROSECONDS.convert(pause)));
    long deadline = System.nanoTime() + pause.toNanos() / 2;
    while (!isDrained.getAsBoolean()) {
      LockSupport.parkNanos(POLL_NANOS);
      if (Thread.currentThread().isInterrupted()) {
        return false;
      } else if (deadline - System.nanoTime() <= 0) {
        return isDrained.getAsBoolean();
      }
    }
    return true;
  }

  /** Binds the parameters of a failover command, or throws if the failover does not exist. */
  private Binds bindExisting(int id, AuditInfo audit) {
    if (list().stream().noneMatch(failover -> failover.id() == id)) {
      throw Arguments.invalid(
          "failover " + id + " does not exist; list the failovers to find its ID");
    }
    return new Binds()
        .set(FailoverSql.ID, id)
        .set(CommandSql.ACTOR, context.withDefaults(audit).actor().orElseThrow())
        .set(CommandSql.REASON, audit.reason());
  }

  private Results execute(Statement command, Binds binds) {
    Script begin = Script.of(FailoverSql.REQUIRE_DURABLE_COMMIT);
    return LockTimeouts.translate(
        () -> context.update("A failover command", begin, command, binds));
  }

  private static FailoverView view(Row row) {
    return new Snapshot(
        row.get(FAILOVER.FAILOVER_ID),
        row.get(FAILOVER.DETECTED_AT),
        Enums.of(FailoverView.Kind.class, row.get(FAILOVER.KIND)),
        row.get(FAILOVER.LOSSLESS),
        Optional.ofNullable(row.get(FAILOVER.ACKNOWLEDGED_AT)),
        Optional.ofNullable(row.get(FAILOVER.ACTOR)),
        Optional.ofNullable(row.get(FAILOVER.REASON)));
  }
}
