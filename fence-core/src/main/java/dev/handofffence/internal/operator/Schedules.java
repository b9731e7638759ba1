package dev.handofffence.internal.operator;

import dev.handofffence.internal.sql.Binds;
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
    return new ScheduleCommand(context, context.store(), scope, name, context.complete(audit))
        .run(CommandKind.PAUSE_SCHEDULE, ScheduleAdminSql.PAUSE);
  }

  boolean resume(String scope, String name, AuditInfo audit) {
    return new ScheduleCommand(context, context.store(), scope, name, context.complete(audit))
        .run(CommandKind.RESUME_SCHEDULE, ScheduleAdminSql.RESUME);
  }

  boolean delete(String scope, String name, AuditInfo audit) {
    return new ScheduleCommand(context, context.store(), scope, name, context.complete(audit))
        .run(CommandKind.DELETE_SCHEDULE, ScheduleAdminSql.DELETE);
  }
}
