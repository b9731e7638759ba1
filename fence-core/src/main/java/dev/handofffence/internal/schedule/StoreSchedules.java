package dev.handofffence.internal.schedule;

import static dev.handofffence.internal.query.OperatorSql.ROW_LIMIT;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.command.Command;
import dev.handofffence.internal.command.SettingCommand;
import dev.handofffence.internal.query.OperatorContext;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.ScheduleAdmin;
import dev.handofffence.operator.ScheduleView;
import java.util.List;

/** The implementation of {@link ScheduleAdmin}. */
public record StoreSchedules(OperatorContext context) implements ScheduleAdmin {

  @Override
  public List<ScheduleView> list(String search, int limit) {
    Arguments.length("search", search, 0, 200);
    Arguments.between("limit", limit, 1, OperatorContext.MAX_ROWS);
    context.verifyStore();
    Binds binds = new Binds().set(ScheduleAdminSql.NAME, search).set(ROW_LIMIT, limit);
    return context.query(ScheduleAdminSql.LIST, binds).map(ScheduleAdminSql::view);
  }

  @Override
  public List<ScheduleView.Count> counts() {
    return context.queryStore(ScheduleAdminSql.COUNTS).map(ScheduleAdminSql::count);
  }

  @Override
  public boolean pause(String scope, String name, AuditInfo audit) {
    return change("pause_schedule", ScheduleAdminSql.PAUSE, audit, scope, name);
  }

  @Override
  public boolean resume(String scope, String name, AuditInfo audit) {
    return change("resume_schedule", ScheduleAdminSql.RESUME, audit, scope, name);
  }

  @Override
  public boolean delete(String scope, String name, AuditInfo audit) {
    return change("delete_schedule", ScheduleAdminSql.DELETE, audit, scope, name);
  }

  /** Changes a schedule, and returns whether anything changed. */
  private boolean change(String kind, Script change, AuditInfo audit, String scope, String name) {
    Identifiers.check("scope", scope);
    Command command = Command.of(context, kind + " " + Identifiers.check("name", name), audit);
    Binds binds = SettingCommand.bind(command, scope).set(ScheduleAdminSql.NAME, name);
    return new SettingCommand(context, change)
        .run(command, binds, Script.of(ScheduleAdminSql.LOCK), StoreSchedules::requireSchedule);
  }

  private static void requireSchedule(Results results) {
    if (results.of(ScheduleAdminSql.LOCK).isEmpty()) {
      throw new FenceException(Problem.SCHEDULE_NOT_FOUND);
    }
  }
}
