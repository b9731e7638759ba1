package dev.handofffence.internal.operator;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;

/** Pauses, resumes or deletes a schedule in one audited, idempotent transaction. */
record ScheduleCommand(
    OperatorContext context, StoreIdentity store, String scope, String name, AuditInfo audit) {
  ScheduleCommand {
    Identifiers.check("scope", scope);
    Identifiers.check("name", name);
  }

  boolean run(CommandKind kind, Script change) {
    String description = kind.text() + " " + name;
    Command command = new Command(kind, scope, audit, description);
    String id = command.idFor(UUID.nameUUIDFromBytes(description.getBytes(StandardCharsets.UTF_8)));
    Binds binds =
        command
            .binds(List.of())
            .set(CommandSql.KIND, description)
            .set(ScheduleAdminSql.SCOPE_ID, scope)
            .set(ScheduleAdminSql.NAME, name);
    CommandSql.TARGETS.bind(binds, List.of(new CommandSql.Target(id, CommandPreambleSql.NO_WORK)));
    RoundTrip lock =
        new RoundTrip()
            .add(CommandSql.BEGIN, binds)
            .add(Script.of(ScheduleAdminSql.LOCK), binds)
            .add(CommandSql.READ, binds);
    return context.transaction(
        "A schedule command",
        transaction -> {
          Results locked = lock.send(transaction, null);
          Row previous = CommandState.of(locked, store).previous().get(id);
          if (previous != null) {
            return FlowCommand.replay(command, previous);
          } else if (locked.of(ScheduleAdminSql.LOCK).isEmpty()) {
            throw new FenceException(Problem.SCHEDULE_NOT_FOUND);
          }
          return FlowCommand.apply(transaction, change, binds);
        });
  }
}
