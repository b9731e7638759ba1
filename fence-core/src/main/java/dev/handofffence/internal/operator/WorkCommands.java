package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import java.util.List;
import java.util.Map;

/** Runs commands on the jobs that match a filter. */
record WorkCommands(OperatorContext context) {

  CommandResult execute(CommandSpec spec, WorkFilter filter, AuditInfo audit) {
    StoreIdentity store = context.store();
    AuditInfo fullAudit = context.complete(audit);
    List<Long[]> scopes = context.scopeKeyBatches(filter);
    if (spec.result() != null && !filter.namesJobs() && totalChanged(spec, fullAudit, scopes) > 0) {
      // The command is a repeat, and the filter may match another job by now.
      return CommandResult.of(context.dryRun() ? 0 : 1, Map.of());
    }
    CommandResult result = new BulkCommand(context, store, spec, fullAudit, filter).execute(scopes);
    return context.dryRun() || audit.commandId().isEmpty()
        ? result
        : CommandResult.of(totalChanged(spec, fullAudit, scopes), result.refused());
  }

  CommandResult resolve(WorkFilter filter, Evidence<?> evidence, AuditInfo audit) {
    if (evidence.isUnknown()) {
      throw Arguments.invalid(
          "evidence must be applied(), notApplied() or rejected(), but was unknown()");
    }
    KnownResult result = KnownResult.of(evidence, this::isJson);
    return execute(CommandSpec.resolve(CommandKind.RESOLVE, evidence, result), filter, audit);
  }

  private boolean isJson(String text) {
    return context
        .query(CommandSql.IS_JSON, new Binds().set(CommandSql.TEXT, text))
        .of(CommandSql.VALIDATE_JSON)
        .single()
        .get(CommandSql.VALID_JSON);
  }

  /** Counts the jobs changed by this and all earlier calls with the same command ID. */
  private long totalChanged(CommandSpec spec, AuditInfo audit, List<Long[]> scopes) {
    Binds binds =
        new Binds()
            .set(CommandSql.COMMAND_ID, audit.commandId().orElseThrow())
            .set(CommandSql.FINGERPRINT, Command.fingerprint(spec.kind(), audit, spec.content()));
    long changed = 0;
    for (Long[] batch : scopes) {
      Rows count =
          context
              .query(CommandSql.COUNT, binds.set(SearchSql.SCOPE_KEYS, batch))
              .of(CommandSql.COUNT_CHANGED);
      changed += count.single().get(CommandSql.CHANGED);
    }
    return changed;
  }
}
