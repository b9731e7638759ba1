package dev.handofffence.internal.operator;

import static dev.handofffence.internal.operator.OperatorSql.toText;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.TransitionSql;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.WakeSql;
import dev.handofffence.operator.CommandResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * Applies a command to some jobs of one scope, in one transaction. It locks and reads the jobs,
 * checks the preconditions of each, and updates the eligible jobs.
 *
 * @param jobs the job IDs, each with the revision that the job must have, if any
 */
record CommandBatch(CommandSpec spec, Command command, String scope, Map<UUID, OptionalLong> jobs) {

  /**
   * Executes the command in a new transaction.
   *
   * @throws FenceException DUR118 on a lock timeout
   */
  CommandResult execute(DataSource dataSource) {
    Script lock = CommandSql.BEGIN.then(CommandSql.LOCK_SCOPE).then(WorkUpdateSql.LOCK);
    return LockTimeouts.inTransaction(
        dataSource, "The command " + spec.kind(), transaction -> execute(transaction, lock));
  }

  /**
   * Executes the command in an open transaction.
   *
   * @param lock the script that locks the jobs. It must first lock the epoch and the scope, unless
   *     the transaction already holds those locks.
   */
  CommandResult execute(Connection transaction, Script lock) throws SQLException {
    List<LockedWork> eligible = new ArrayList<>();
    CommandResult result = evaluate(transaction, lock, eligible::add);
    if (!eligible.isEmpty()) {
      update(transaction, eligible);
    }
    return result;
  }

  /** Passes each job that the command would change to the consumer, without locking or writing. */
  CommandResult dryRun(DataSource dataSource, Consumer<LockedWork> eligible) {
    return AutocommitConnection.with(
        dataSource,
        "The command " + spec.kind(),
        connection -> evaluate(connection, Script.of(OperatorSql.USE_SCOPE), eligible));
  }

  /** Reads the jobs after running {@code begin}, and passes the eligible ones to the consumer. */
  private CommandResult evaluate(Connection connection, Script begin, Consumer<LockedWork> eligible)
      throws SQLException {
    Binds binds = command.bindJobs(scope, jobs.keySet());
    Results results = command.read(connection, begin.then(WorkUpdateSql.READ), binds);
    List<LockedWork> found = new ArrayList<>(WorkUpdateSql.jobs(results));
    Map<Problem, Long> refused = new EnumMap<>(Problem.class);
    Set<UUID> remaining =
        command.remainingJobs(results, ids(found, work -> !work.view().isPurged()), refused);
    found.removeIf(work -> !remaining.contains(work.id()));
    long changed = 0;
    for (LockedWork work : found) {
      OptionalLong revision = jobs.getOrDefault(work.id(), OptionalLong.empty());
      Problem refusal = spec.refusal(work, revision, CommandSql.isScopeDisabled(results));
      if (refusal == null) {
        eligible.accept(work);
        changed++;
      } else {
        refused.merge(refusal, 1L, Long::sum);
      }
    }
    return CommandResult.of(changed, refused);
  }

  private void update(Connection transaction, List<LockedWork> eligible) throws SQLException {
    Predicate<LockedWork> keepsState = spec::keepsStateOf;
    RoundTrip updates = new RoundTrip();
    add(updates, WorkUpdateSql.REOPEN, ids(eligible, LockedWork::isFailedOrCanceled));
    add(updates, Script.of(WorkUpdateSql.CHANGE_STATE), ids(eligible, keepsState.negate()));
    add(updates, Script.of(WorkUpdateSql.UPDATE_IN_SAME_STATE), ids(eligible, keepsState));
    add(updates, CommandSql.RECORD, ids(eligible, work -> true));
    Results results = updates.send(transaction, null);
    List<String> nextStates =
        Stream.of(WorkUpdateSql.CHANGE_STATE, WorkUpdateSql.UPDATE_IN_SAME_STATE)
            .flatMap(statement -> results.all(statement).stream())
            .flatMap(Rows::stream)
            .map(row -> row.get(TransitionSql.NEXT))
            .toList();
    if (nextStates.size() != eligible.size()) {
      // This transaction locked and read the rows, so a mismatch is a bug in the library.
      throw new IllegalStateException("The command did not update every locked job");
    }
    if (nextStates.contains(toText(WorkState.READY))) {
      RoundTrip.execute(transaction, Script.of(WakeSql.NOTIFY_IF_IDLE), new Binds());
    }
  }

  private void add(RoundTrip updates, Script script, List<UUID> ids) {
    if (!ids.isEmpty()) {
      updates.add(script, spec.bind(command.bindJobs(scope, ids)));
    }
  }

  private static List<UUID> ids(List<LockedWork> jobs, Predicate<LockedWork> condition) {
    return jobs.stream().filter(condition).map(LockedWork::id).toList();
  }
}
