package dev.handofffence.internal.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Limit;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import java.util.concurrent.TimeUnit;

/**
 * Pauses, resumes or limits a target in one audited, idempotent transaction.
 *
 * @param audit must have an actor and a command ID
 */
record FlowCommand(OperatorContext context, FlowTarget target, AuditInfo audit) {

  private static final long LOCK_TIMEOUT_MICROS = TimeUnit.MINUTES.toMicros(1);

  boolean pause() {
    return run(CommandKind.PAUSE, FlowSql.ADD_PAUSE, Limit.none());
  }

  boolean resume() {
    return run(CommandKind.RESUME, FlowSql.RESUME, Limit.none());
  }

  void overrideLimit(Limit limit) {
    requireProvider();
    run(CommandKind.OVERRIDE_LIMIT, FlowSql.OVERRIDE_LIMIT, limit);
  }

  boolean resetLimit() {
    requireProvider();
    return run(CommandKind.RESET_LIMIT, FlowSql.RESET_LIMIT, Limit.none());
  }

  private void requireProvider() {
    if (target.provider().isEmpty()) {
      throw Arguments.invalid("a limit applies to a provider; use FlowTarget.ofProvider()");
    }
  }

  private boolean run(CommandKind kind, Script change, Limit limit) {
    String subject = target + (kind == CommandKind.OVERRIDE_LIMIT ? ": " + limit : "");
    SettingCommand command = new SettingCommand(kind, target.scope().orElse(""), audit, subject);
    FlowSql.LIMIT
        .bind(command.binds(), limit)
        .set(CommandPreambleSql.SCOPE_KEY, target.scope().map(ScopeKey::of).orElse(0L))
        .set(FlowSql.PROVIDER_NAME, target.provider().orElse(""))
        .set(FlowSql.CONTRACT_NAME, target.contract().orElse(""))
        .set(StoreSql.LOCK_TIMEOUT, LOCK_TIMEOUT_MICROS);
    return command.run(context, FlowSql.LOCK, this::requireTarget, change);
  }

  private void requireTarget(Results results, CommandState state) {
    if (results.of(FlowSql.KNOWN).isEmpty()) {
      throw new FenceException(Problem.FLOW_TARGET_NOT_FOUND, target.toString());
    } else if (target.scope().isPresent() && !state.scopeExists()) {
      throw new FenceException(Problem.SCOPE_NOT_FOUND);
    }
  }
}
