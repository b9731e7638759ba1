package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;

/** Changes a pause, limit or schedule in one audited, idempotent transaction. Single use. */
final class SettingCommand {

  private final Command command;
  private final String id;
  private final Binds binds;

  /**
   * Creates a command.
   *
   * @param audit must have an actor and a command ID
   * @param subject identifies the setting and its new value
   */
  SettingCommand(CommandKind kind, String scope, AuditInfo audit, String subject) {
    String description = kind.text() + " " + subject;
    command = new Command(kind, scope, audit, description);
    // One ticket number can pause several targets and later resume them.
    id = command.idFor(UUID.nameUUIDFromBytes(description.getBytes(StandardCharsets.UTF_8)));
    binds = command.binds(List.of()).set(CommandSql.KIND, description);
    CommandSql.TARGETS.bind(binds, List.of(new CommandSql.Target(id, CommandPreambleSql.NO_WORK)));
  }

  /** Returns the bind values, to which the caller adds those of its scripts. */
  Binds binds() {
    return binds;
  }

  /**
   * Locks and changes the setting, unless this command has already run.
   *
   * @param check throws if the results of {@code lock} show that the subject does not exist
   * @return whether {@code change} returned any row
   */
  boolean run(
      OperatorContext context,
      Script lock,
      BiConsumer<Results, CommandState> check,
      Script change) {
    StoreIdentity store = context.store();
    Script begin = CommandSql.BEGIN.then(lock).then(CommandSql.READ);
    return context.transaction(
        "An operator command",
        transaction -> {
          Results locked = RoundTrip.execute(transaction, begin, binds);
          CommandState state = CommandState.of(locked, store);
          Row previous = state.previous().get(id);
          if (previous == null) {
            check.accept(locked, state);
            return apply(transaction, change);
          } else if (!command.hasFingerprint(previous.get(OPERATOR_COMMAND.FINGERPRINT))) {
            throw new FenceException(Problem.IDEMPOTENCY_CONFLICT);
          }
          return false;
        });
  }

  private boolean apply(Connection transaction, Script change) throws SQLException {
    Results results = RoundTrip.execute(transaction, change, binds);
    boolean changed =
        change.statements().stream()
            .flatMap(each -> results.all(each).stream())
            .anyMatch(rows -> !rows.isEmpty());
    RoundTrip.execute(
        transaction, CommandSql.RECORD, binds.set(CommandSql.AFFECTED, changed ? 1L : 0L));
    return changed;
  }
}
