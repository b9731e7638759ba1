package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.UNMATCHED_OUTCOME;

import dev.handofffence.internal.command.Command;
import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.jdbc.LockTimeouts;
import dev.handofffence.internal.jobs.MatchSql;
import dev.handofffence.internal.lifecycle.Change;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.ForeignOperation;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** Lists and acknowledges the conflicts without a job (protocol section 5). */
public record ForeignOperations(OperatorContext context) {

  /** Each audit record takes two statements. */
  private static final int RECORDS_PER_ROUND_TRIP = RoundTrip.MAX_STATEMENTS / 2;

  public List<ForeignOperation> newest() {
    return list(ForeignOperationSql.LIST_FOREIGN, at(OperatorContext.END_OF_TIME, new UUID(0, 0)));
  }

  public List<ForeignOperation> before(ForeignOperation last) {
    return list(ForeignOperationSql.LIST_FOREIGN, at(last.recordedAt(), last.id()));
  }

  List<ForeignOperation> withReference(String reference) {
    return list(
        ForeignOperationSql.WITH_REFERENCE,
        allScopes().set(ForeignOperationSql.REFERENCE, Arguments.reference(reference)));
  }

  List<ForeignOperation> list(Statement query, Binds binds) {
    return query(query, binds).map(row -> ForeignOperationSql.read(row, context.cipher()));
  }

  private Rows query(Statement query, Binds binds) {
    context.verifyStore();
    return context.query(ScopedSql.USE_SCOPE, query, binds);
  }

  private static Binds at(Instant recordedAt, UUID id) {
    return allScopes()
        .set(ForeignOperationSql.RECORDED_AT, recordedAt)
        .set(ForeignOperationSql.OUTCOME_ID, id);
  }

  private static Binds allScopes() {
    return new Binds()
        .set(ScopedSql.SCOPE_KEY, MatchSql.ALL_SCOPES)
        .set(ScopedSql.ROW_LIMIT, OperatorContext.MAX_ROWS);
  }

  public CommandResult acknowledge(List<ForeignOperation> operations, AuditInfo audit) {
    if (context.dryRun()) {
      return CommandResult.of(
          operations.stream().distinct().filter(this::isOpen).count(), Map.of());
    }
    Command command = context.command("acknowledge_operation", audit);
    long closed = 0;
    for (List<ForeignOperation> ofScope :
        operations.stream()
            .distinct()
            .collect(Collectors.groupingBy(ForeignOperation::scope))
            .values()) {
      for (List<ForeignOperation> batch :
          OperatorContext.batches(ofScope, StoreConflicts.PER_TRANSACTION)) {
        closed +=
            LockTimeouts.inTransaction(
                context.dataSource(),
                "The command " + command.kind(),
                transaction -> close(transaction, batch, command));
        context.listener().accept(CommandResult.of(closed, Map.of()));
      }
    }
    return CommandResult.of(closed, Map.of());
  }

  private boolean isOpen(ForeignOperation operation) {
    return !query(ForeignOperationSql.FIND_FOREIGN, at(operation.recordedAt(), operation.id()))
        .isEmpty();
  }

  /** Closes operations of one scope. Retention deletes them, so each gets its own audit record. */
  private static int close(
      Connection transaction, List<ForeignOperation> operations, Command command)
      throws SQLException {
    String scope = operations.getFirst().scope().orElse(null);
    Change.Audit by = command.forHistory();
    Binds binds =
        ForeignOperationSql.GIVEN
            .bind(new Binds(), operations)
            .set(ScopedSql.SCOPE_KEY, scope == null ? MatchSql.ALL_SCOPES : ScopeKey.of(scope))
            .set(CommandSql.ACTOR, by.actor())
            .set(CommandSql.REASON, by.reason());
    Script change = CommandSql.BEGIN.then(Script.of(ForeignOperationSql.ACKNOWLEDGE_FOREIGN));
    Set<UUID> ids =
        Set.copyOf(
            RoundTrip.execute(transaction, change, binds)
                .of(ForeignOperationSql.ACKNOWLEDGE_FOREIGN)
                .map(row -> row.get(UNMATCHED_OUTCOME.ID)));
    List<ForeignOperation> closed =
        operations.stream().filter(each -> ids.contains(each.id())).toList();
    for (List<ForeignOperation> part : OperatorContext.batches(closed, RECORDS_PER_ROUND_TRIP)) {
      RoundTrip records = new RoundTrip();
      for (ForeignOperation each : part) {
        command
            .withArguments(
                "id=" + each.id() + each.reference().map(" reference="::concat).orElse(""))
            .record(records, scope);
      }
      records.send(transaction);
    }
    return closed.size();
  }
}
