package dev.handofffence.internal.command;

import dev.handofffence.Problem;
import dev.handofffence.RescheduleResult;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * The commands that an application issues with the runtime role. The transaction must already hold
 * the epoch and scope locks. It must also have set {@code durable.scopes}, so that row-level
 * security allows access to the scope.
 */
public record ApplicationCommands(Connection transaction, StoreIdentity store, String scope) {

  /**
   * Cancels a job. If the job is running or may have had an effect, only records a cancellation
   * request.
   */
  public void cancel(UUID workId) throws SQLException {
    execute(CommandSpec.cancel(WorkFilter.byId(workId)), workId, "canceled by the application");
  }

  /** Changes the start time of a ready job. */
  public RescheduleResult reschedule(UUID workId, Instant startTime) throws SQLException {
    CommandSpec spec = CommandSpec.reschedule(WorkFilter.byId(workId), startTime);
    CommandResult result = execute(spec, workId, "rescheduled to " + startTime);
    if (result.changed() > 0) {
      return RescheduleResult.RESCHEDULED;
    }
    // If the job was neither changed nor refused, it has been purged and counts as finished.
    return switch (result.refused().keySet().stream().findAny().orElse(Problem.WORK_TERMINAL)) {
      case WORK_TERMINAL -> RescheduleResult.FINISHED;
      case DEADLINE_PASSED, IDEMPOTENCY_WINDOW_PASSED -> RescheduleResult.TOO_LATE;
      default -> RescheduleResult.NOT_READY;
    };
  }

  private CommandResult execute(CommandSpec spec, UUID workId, String reason) throws SQLException {
    AuditInfo audit =
        AuditInfo.reason(reason).actor("application").commandId(UUID.randomUUID().toString());
    Command command = spec.toCommand(store, audit);
    return new CommandBatch(spec, command, scope, Map.of(workId, OptionalLong.empty()))
        .execute(transaction, new RoundTrip());
  }
}
