package dev.handofffence.internal.operations.command;

import dev.handofffence.internal.command.Command;
import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.jdbc.LockTimeouts;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Changes a setting (a pause, a flow control limit or a schedule) in one audited, idempotent
 * transaction. A dry run executes the transaction and rolls it back.
 *
 * @param change the statements that make the change; they return a row if anything changed
 */
public record SettingCommand(OperatorContext context, Script change) {

  private static final String OPERATION = "An operator command";

  /**
   * Binds the command's parameters. The ID of the audit record consists of the command ID and a
   * hash of the command's kind. For a setting, callers put both the action (such as "pause") and
   * its target into the kind. One command ID, such as a ticket number, can therefore pause several
   * targets and later resume them.
   */
  public static Binds bind(Command command, String scope) {
    byte[] actionAndTarget = command.kind().getBytes(StandardCharsets.UTF_8);
    return command.bindSetting(scope, UUID.nameUUIDFromBytes(actionAndTarget));
  }

  /**
   * Locks and changes the setting, unless this command has already run. Returns whether anything
   * changed.
   *
   * @param validate throws if the results of {@code lock} show that the target does not exist
   */
  public boolean run(Command command, Binds binds, Script lock, Consumer<Results> validate) {
    SqlFunction<Boolean> statements =
        tx -> {
          Results locked =
              command.read(tx, CommandSql.BEGIN.then(lock).then(CommandSql.READ), binds);
          if (command.previousResult(locked).isPresent()) {
            return false;
          }
          validate.accept(locked);
          Results results = RoundTrip.execute(tx, change, binds);
          boolean changed =
              change.statements().stream()
                  .flatMap(each -> results.all(each).stream())
                  .anyMatch(rows -> !rows.isEmpty());
          RoundTrip.execute(
              tx, CommandSql.RECORD, binds.set(CommandSql.AFFECTED, changed ? 1L : 0L));
          return changed;
        };
    return context.dryRun()
        ? LockTimeouts.translate(
            () -> OwnTransaction.dryRun(context.dataSource(), OPERATION, statements))
        : LockTimeouts.inTransaction(context.dataSource(), OPERATION, statements);
  }
}
