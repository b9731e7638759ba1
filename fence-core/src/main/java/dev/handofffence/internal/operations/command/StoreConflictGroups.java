package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.OPEN_CONFLICT;

import dev.handofffence.internal.jobs.MatchSql;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.ConflictGroups;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** The implementation of {@link ConflictGroups}. */
public record StoreConflictGroups(OperatorContext context) implements ConflictGroups {

  @Override
  public List<Group> list() {
    context.verifyStore();
    return context
        .query(ScopedSql.USE_SCOPE, ConflictGroupSql.COUNT, allScopes())
        .map(ConflictGroupSql::group);
  }

  @Override
  public List<WorkConflict> conflicts(String group, Instant until, int offset, int limit) {
    return new StoreConflicts(context)
        .list(
            Script.of(ScopedSql.USE_SCOPE, ConflictGroupSql.USE_SCOPES),
            ConflictGroupSql.CONFLICTS,
            page(group, until, offset, limit));
  }

  @Override
  public List<ForeignOperation> foreignOperations(
      String group, Instant until, int offset, int limit) {
    return new ForeignOperations(context)
        .list(ConflictGroupSql.OPERATIONS, page(group, until, offset, limit));
  }

  @Override
  public List<ForeignOperation> foreignOperationsWith(String reference) {
    return new ForeignOperations(context).withReference(reference);
  }

  @Override
  public CommandResult acknowledge(List<WorkConflict> conflicts, AuditInfo audit) {
    return new StoreConflicts(context).acknowledge(conflicts, audit);
  }

  @Override
  public CommandResult acknowledgeOperations(List<ForeignOperation> operations, AuditInfo audit) {
    return new ForeignOperations(context).acknowledge(operations, audit);
  }

  @Override
  public Set<UUID> jobsInConflict(List<WorkView> jobs) {
    Binds binds = ConflictGroupSql.JOBS.bind(allScopes(), jobs);
    return Set.copyOf(
        context
            .query(ScopedSql.USE_SCOPE, ConflictGroupSql.JOBS_IN_CONFLICT, binds)
            .map(row -> row.get(OPEN_CONFLICT.JOB_ID)));
  }

  private static Binds page(String group, Instant until, int offset, int limit) {
    return allScopes()
        .set(ConflictGroupSql.GROUP, Arguments.length("group", group, 1, Integer.MAX_VALUE))
        .set(ConflictGroupSql.UNTIL, Arguments.startTime("until", until))
        .set(ConflictGroupSql.OFFSET, Arguments.between("offset", offset, 0, Integer.MAX_VALUE))
        .set(ScopedSql.ROW_LIMIT, Arguments.between("limit", limit, 1, OperatorContext.MAX_ROWS));
  }

  private static Binds allScopes() {
    return new Binds().set(ScopedSql.SCOPE_KEY, MatchSql.ALL_SCOPES);
  }
}
