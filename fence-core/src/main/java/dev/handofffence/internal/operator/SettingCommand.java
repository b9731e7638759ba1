package dev.handofffence.internal.operator;

import static dev.handofffence.internal.operator.OperatorSql.SCOPE_KEY;

import dev.handofffence.FenceException;
import dev.handofffence.Limit;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Changes a setting (a pause, a flow control limit or a schedule) in one audited, idempotent
 * transaction. A dry run executes the transaction and rolls it back.
 *
 * @param kind the name of the command in the audit record
 * @param change the statements that make the change; they return a row if anything changed
 */
record SettingCommand(OperatorContext context, String kind, Script change, AuditInfo audit) {

  private static final String OPERATION = "An operator command";
  private static final long LOCK_TIMEOUT_MICROS = TimeUnit.MINUTES.toMicros(1);

  /**
   * Changes the pause or the limit of a target (a provider, contract or scope), and returns whether
   * anything changed.
   *
   * @param limit the new limit, or null if the command sets none
   */
  boolean applyTo(FlowTarget target, @Nullable Limit limit) {
    Command command =
        context.command(kind + " " + target + (limit == null ? "" : ": " + limit), audit);
    Binds binds =
        bind(command, target.scope().orElse(""))
            .set(SCOPE_KEY, target.scope().map(ScopeKey::of).orElse(0L))
            .set(FlowSql.PROVIDER_NAME, target.provider().orElse(""))
            .set(FlowSql.CONTRACT_NAME, target.contract().orElse(""))
            .set(StoreSql.LOCK_TIMEOUT, LOCK_TIMEOUT_MICROS);
    FlowSql.LIMIT.bind(binds, limit == null ? Limit.none() : limit);
    return run(command, binds, FlowSql.LOCK, results -> requireTarget(target, results));
  }

  private static void requireTarget(FlowTarget target, Results results) {
    if (results.of(FlowSql.FIND_TARGET).isEmpty()) {
      throw new FenceException(Problem.FLOW_TARGET_NOT_FOUND, target.toString());
    } else if (target.scope().isPresent()) {
      CommandSql.requireScope(results);
    }
  }

  /** Changes a schedule, and returns whether anything changed. */
  boolean applyToSchedule(String scope, String name) {
    Identifiers.check("scope", scope);
    Command command = context.command(kind + " " + Identifiers.check("name", name), audit);
    Binds binds = bind(command, scope).set(ScheduleAdminSql.NAME, name);
    return run(command, binds, Script.of(ScheduleAdminSql.LOCK), SettingCommand::requireSchedule);
  }

  private static void requireSchedule(Results results) {
    if (results.of(ScheduleAdminSql.LOCK).isEmpty()) {
      throw new FenceException(Problem.SCHEDULE_NOT_FOUND);
    }
  }

  /**
   * Binds the command's parameters. The ID of the audit record consists of the command ID and a
   * hash. The hash covers both the command's name (such as "pause") and its target. One command ID,
   * such as a ticket number, can therefore pause several targets and later resume them.
   */
  private static Binds bind(Command command, String scope) {
    byte[] actionAndTarget = command.kind().getBytes(StandardCharsets.UTF_8);
    return command.bindSetting(scope, UUID.nameUUIDFromBytes(actionAndTarget));
  }

  /**
   * Locks and changes the setting, unless this command has already run.
   *
   * @param validate throws if the results of {@code lock} show that the target does not exist
   */
  private boolean run(Command command, Binds binds, Script lock, Consumer<Results> validate) {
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
