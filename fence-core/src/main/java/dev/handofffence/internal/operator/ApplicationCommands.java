package dev.handofffence.internal.operator;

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
 * The commands that an application issues with the runtime role. The transaction must hold the
 * epoch and scope locks and have set the scope.
 */
public record ApplicationCommands(Connection transaction, StoreIdentity store, String scope) {

  /** Cancels a job or records the request. */
  public void cancel(UUID workId) throws SQLException {
    execute(CommandSpec.cancel(), workId, "canceled by the application");
  }

  /** Moves the next attempt of a ready job. */
  public RescheduleResult reschedule(UUID workId, Instant startTime) throws SQLException {
    CommandResult result =
        execute(
            CommandSpec.reschedule(WorkFilter.byId(workId), startTime),
            workId,
            "rescheduled to " + startTime);
    if (result.changed() > 0) {
      return RescheduleResult.RESCHEDULED;
    }
    // A purged job is neither changed nor refused.
    return switch (result.refused().keySet().stream().findAny().orElse(Problem.WORK_TERMINAL)) {
      case WORK_TERMINAL -> RescheduleResult.FINISHED;
      case DEADLINE_PASSED, IDEMPOTENCY_WINDOW_PASSED -> RescheduleResult.TOO_LATE;
      default -> RescheduleResult.NOT_READY;
    };
  }

  private CommandResult execute(CommandSpec spec, UUID workId, String reason) throws SQLException {
    AuditInfo audit =
        AuditInfo.reason(reason).actor("application").commandId(UUID.randomUUID().toString());
    return new CommandBatch(store, spec, audit, scope, Map.of(workId, OptionalLong.empty()))
        .execute(transaction, new RoundTrip());
  }
}
