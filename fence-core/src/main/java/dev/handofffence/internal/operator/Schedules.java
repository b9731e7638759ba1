package dev.handofffence.internal.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.ScheduleView;
import java.util.List;

/** Lists, pauses, resumes and deletes schedules. */
record Schedules(OperatorContext context) {

  List<ScheduleView> list(String search, int limit) {
    Binds binds =
        new Binds()
            .set(ScheduleAdminSql.NAME, Arguments.length("search", search, 0, 200))
            .set(
                ScheduleAdminSql.LIMIT,
                Arguments.between("limit", limit, 1, OperatorContext.MAX_ROWS));
    context.store();
    return context.query(ScheduleAdminSql.LIST, binds).map(ScheduleAdminSql::view);
  }

  List<ScheduleView.Count> counts() {
    context.store();
    return context.query(ScheduleAdminSql.COUNTS, new Binds()).map(ScheduleAdminSql::count);
  }

  boolean pause(String scope, String name, AuditInfo audit) {
    return run(CommandKind.PAUSE_SCHEDULE, ScheduleAdminSql.PAUSE, scope, name, audit);
  }

  boolean resume(String scope, String name, AuditInfo audit) {
    return run(CommandKind.RESUME_SCHEDULE, ScheduleAdminSql.RESUME, scope, name, audit);
  }

  boolean delete(String scope, String name, AuditInfo audit) {
    return run(CommandKind.DELETE_SCHEDULE, ScheduleAdminSql.DELETE, scope, name, audit);
  }

  private boolean run(CommandKind kind, Script change, String scope, String name, AuditInfo audit) {
    Identifiers.check("scope", scope);
    Identifiers.check("name", name);
    SettingCommand command = new SettingCommand(kind, scope, context.complete(audit), name);
    command.binds().set(ScheduleAdminSql.SCOPE_ID, scope).set(ScheduleAdminSql.NAME, name);
    return command.run(
        context,
        Script.of(ScheduleAdminSql.LOCK),
        (locked, state) -> {
          if (locked.of(ScheduleAdminSql.LOCK).isEmpty()) {
            throw new FenceException(Problem.SCHEDULE_NOT_FOUND);
          }
        },
        change);
  }
}
