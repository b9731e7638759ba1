package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;

import dev.handofffence.FenceException;
import dev.handofffence.Limit;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Pauses, resumes or limits a target in one audited, idempotent transaction.
 *
 * @param audit must have an actor and a command ID
 */
record FlowCommand(
    OperatorContext context, StoreIdentity store, FlowTarget target, AuditInfo audit) {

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
    String description =
        kind.text() + " " + target + (kind == CommandKind.OVERRIDE_LIMIT ? ": " + limit : "");
    // One ticket number can pause several targets and later resume them.
    UUID subject = UUID.nameUUIDFromBytes(description.getBytes(StandardCharsets.UTF_8));
    Command command = new Command(kind, target.scope().orElse(""), audit, description);
    Binds binds =
        FlowSql.LIMIT
            .bind(command.binds(List.of()), limit)
            .set(CommandPreambleSql.SCOPE_KEY, target.scope().map(ScopeKey::of).orElse(0L))
            .set(CommandSql.KIND, description)
            .set(FlowSql.PROVIDER_NAME, target.provider().orElse(""))
            .set(FlowSql.CONTRACT_NAME, target.contract().orElse(""))
            .set(StoreSql.LOCK_TIMEOUT, LOCK_TIMEOUT_MICROS);
    CommandSql.TARGETS.bind(
        binds, List.of(new CommandSql.Target(command.idFor(subject), CommandPreambleSql.NO_WORK)));
    return context.transaction(
        "A flow control command",
        transaction -> {
          Row previous = lock(transaction, binds).previous().get(command.idFor(subject));
          return previous == null ? apply(transaction, change, binds) : replay(command, previous);
        });
  }

  private CommandState lock(Connection transaction, Binds binds) throws SQLException {
    Results results =
        new RoundTrip()
            .add(CommandSql.BEGIN, binds)
            .add(FlowSql.LOCK, binds)
            .add(CommandSql.READ, binds)
            .send(transaction, null);
    CommandState state = CommandState.of(results, store);
    if (results.of(FlowSql.KNOWN).isEmpty()) {
      throw new FenceException(Problem.FLOW_TARGET_NOT_FOUND, target.toString());
    } else if (target.scope().isPresent() && !state.scopeExists()) {
      throw new FenceException(Problem.SCOPE_NOT_FOUND);
    }
    return state;
  }

  static boolean apply(Connection transaction, Script change, Binds binds) throws SQLException {
    Results results = new RoundTrip().add(change, binds).send(transaction, null);
    boolean changed =
        change.statements().stream()
            .flatMap(each -> results.all(each).stream())
            .anyMatch(rows -> !rows.isEmpty());
    new RoundTrip()
        .add(CommandSql.RECORD, binds.set(CommandSql.AFFECTED, changed ? 1L : 0L))
        .send(transaction, null);
    return changed;
  }

  static boolean replay(Command command, Row previous) {
    if (!command.hasFingerprint(previous.get(OPERATOR_COMMAND.FINGERPRINT))) {
      throw new FenceException(Problem.IDEMPOTENCY_CONFLICT);
    }
    return false;
  }
}
