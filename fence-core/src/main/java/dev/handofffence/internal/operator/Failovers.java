package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.FAILOVER;

import dev.handofffence.Evidence;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Lists and acknowledges failovers, and prepares switchovers. */
final class Failovers {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final OperatorContext context;

  Failovers(OperatorContext context) {
    this.context = context;
  }

  private record Snapshot(
      int id,
      Instant detectedAt,
      FailoverView.Kind kind,
      boolean lossless,
      long ambiguousJobs,
      Optional<Instant> acknowledgedAt,
      Optional<String> actor,
      Optional<String> reason)
      implements FailoverView {}

  List<FailoverView> list() {
    return context.query(FailoverSql.LIST, new Binds()).map(Failovers::view);
  }

  void acknowledge(int id, AuditInfo audit) {
    Binds binds = bindExisting(id, audit);
    if (!context.dryRun()) {
      execute(FailoverSql.ACKNOWLEDGE, binds);
    }
  }

  long confirmNoDataLoss(int id, AuditInfo audit) {
    Binds binds = bindExisting(id, audit);
    if (context.dryRun()) { // takes no lock, unlike the command
      return context.query(FailoverSql.COUNT_AMBIGUOUS, binds).single().get(CommandSql.CHANGED);
    }
    long cleared =
        execute(FailoverSql.CONFIRM_NO_DATA_LOSS, binds)
            .of(FailoverSql.CONFIRM_NO_DATA_LOSS)
            .single()
            .get(FailoverSql.CLEARED);
    WorkFilter suspended =
        WorkFilter.exactly(context.query(FailoverSql.AMBIGUOUS, binds).map(FailoverSql::job));
    return cleared
        + new WorkCommands(context).resolve(suspended, Evidence.notApplied(), audit).changed();
  }

  boolean prepareSwitchover(Duration pause, BooleanSupplier isDrained) {
    Arguments.between("pause", pause, Duration.ofSeconds(1), Duration.ofHours(1));
    if (context.dryRun()) {
      return isDrained.getAsBoolean();
    }
    execute(
        FailoverSql.PREPARE_SWITCHOVER,
        new Binds().set(FailoverSql.PAUSE, TimeUnit.MICROSECONDS.convert(pause)));
    long deadline = System.nanoTime() + pause.toNanos() / 2;
    while (!isDrained.getAsBoolean()) {
      LockSupport.parkNanos(POLL_NANOS);
      if (deadline - System.nanoTime() <= 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
    }
    return true;
  }

  private Binds bindExisting(int id, AuditInfo audit) {
    if (list().stream().noneMatch(failover -> failover.id() == id)) {
      throw Arguments.invalid(
          "failover " + id + " does not exist; list the failovers to find its ID");
    }
    return new Binds()
        .set(FailoverSql.ID, id)
        .set(FailoverSql.ACTOR, audit.actor().orElseThrow())
        .set(FailoverSql.REASON, audit.reason());
  }

  private Results execute(Statement command, Binds binds) {
    RoundTrip roundTrip = new RoundTrip().add(Script.of(FailoverSql.PREAMBLE, command), binds);
    return LockTimeouts.translate(
        () ->
            AutocommitConnection.with(
                context.dataSource(),
                "A failover command",
                connection -> roundTrip.send(connection, null)));
  }

  private static FailoverView view(Row row) {
    return new Snapshot(
        row.get(FAILOVER.FAILOVER_ID),
        row.get(FAILOVER.DETECTED_AT),
        FailoverView.Kind.valueOf(row.get(FAILOVER.KIND).toUpperCase(Locale.ROOT)),
        row.get(FAILOVER.LOSSLESS),
        row.get(FAILOVER.AMBIGUOUS_JOBS),
        Optional.ofNullable(row.get(FAILOVER.ACKNOWLEDGED_AT)),
        Optional.ofNullable(row.get(FAILOVER.ACTOR)),
        Optional.ofNullable(row.get(FAILOVER.REASON)));
  }
}
