package dev.handofffence.internal.operator;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkConflict;
import java.util.List;
import java.util.UUID;

/** Lists and acknowledges conflicting outcomes. */
record Conflicts(OperatorContext context) {

  List<WorkConflict> list() {
    context.store();
    return context
        .query(ConflictSql.LIST, new Binds())
        .of(ConflictSql.CONFLICTS)
        .map(ConflictSql::read);
  }

  boolean acknowledge(WorkConflict conflict, AuditInfo audit) {
    UUID id = conflict.work().workId();
    if (context.dryRun()) {
      return list().stream()
          .anyMatch(open -> open.work().workId().equals(id) && open.number() == conflict.number());
    }
    context.store();
    Binds binds =
        new Command(CommandKind.ACKNOWLEDGE, conflict.work().scope(), context.complete(audit), "")
            .binds(List.of(id))
            .set(CommandPreambleSql.WORK_ID, id)
            .set(OutcomeSql.ENTRY, conflict.number());
    RoundTrip acknowledge =
        new RoundTrip().add(CommandSql.BEGIN, binds).add(ConflictSql.ACKNOWLEDGE, binds);
    return AutocommitConnection.with(
        context.dataSource(),
        "Acknowledging a conflict",
        connection -> !acknowledge.send(connection, null).of(ConflictSql.DELETED).isEmpty());
  }
}
