package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;

import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.TransitionSql;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Applies a command to a batch of jobs of one scope, in one transaction. Immutable. */
final class CommandBatch {

  private static final String READY = "ready";

  private final StoreIdentity store;
  private final CommandSpec spec;
  private final Command command;
  private final Map<UUID, OptionalLong> jobs;

  /**
   * Creates a batch.
   *
   * @param audit must have an actor and a command ID
   * @param jobs the job IDs with their expected revisions, if any
   */
  CommandBatch(
      StoreIdentity store,
      CommandSpec spec,
      AuditInfo audit,
      String scope,
      Map<UUID, OptionalLong> jobs) {
    this.store = store;
    this.spec = spec;
    this.command = new Command(spec.kind(), scope, audit, spec.content());
    this.jobs = jobs;
  }

  private record Evaluation(List<LockedWork> eligible, Map<Problem, Long> refused) {

    CommandResult result() {
      return CommandResult.of(eligible.size(), refused);
    }
  }

  /**
   * Executes the command in a new transaction.
   *
   * @throws dev.handofffence.FenceException DUR118 on a lock timeout
   */
  CommandResult execute(DataSource dataSource) {
    Binds binds = command.binds(jobs.keySet());
    return LockTimeouts.inTransaction(
        dataSource,
        operation(),
        connection ->
            execute(
                connection,
                new RoundTrip().add(CommandSql.BEGIN, binds).add(CommandSql.LOCK_SCOPE, binds)));
  }

  /**
   * Executes and records the command in an open transaction.
   *
   * @param begin the statements to send first; empty if the epoch and the scope are already locked
   */
  CommandResult execute(Connection transaction, RoundTrip begin) throws SQLException {
    Binds binds = command.binds(jobs.keySet());
    Evaluation evaluation =
        evaluate(
            begin
                .add(DecisionSql.LOCK, binds)
                .add(CommandSql.READ, binds)
                .add(DecisionSql.READ, binds)
                .send(transaction, null));
    if (!evaluation.eligible.isEmpty()) {
      execute(transaction, evaluation.eligible);
    }
    return evaluation.result();
  }

  /** Evaluates the command without locking or writing. */
  CommandResult dryRun(DataSource dataSource, Consumer<LockedWork> eligible) {
    Binds binds = command.binds(jobs.keySet());
    Evaluation evaluation =
        AutocommitConnection.with(
            dataSource,
            operation(),
            connection ->
                evaluate(
                    new RoundTrip()
                        .add(CommandSql.PREAMBLE, binds)
                        .add(CommandSql.READ, binds)
                        .add(DecisionSql.READ, binds)
                        .send(connection, null)));
    evaluation.eligible.forEach(eligible);
    return evaluation.result();
  }

  private String operation() {
    return "The command " + spec.kind().text();
  }

  private Evaluation evaluate(Results results) {
    CommandState state = CommandState.of(results, store);
    Evaluation evaluation = new Evaluation(new ArrayList<>(), new EnumMap<>(Problem.class));
    for (LockedWork work : results.of(DecisionSql.LOCKED_WORK).map(DecisionSql::locked)) {
      if (work.view().isPurged()) {
        continue;
      }
      Row previous = state.previous().get(command.idFor(work.id()));
      Problem refusal = null;
      if (previous == null) {
        refusal = refusal(work, state.scopeIsDisabled());
        if (refusal == null) {
          evaluation.eligible.add(work);
        }
      } else if (!command.hasFingerprint(previous.get(OPERATOR_COMMAND.FINGERPRINT))) {
        refusal = Problem.IDEMPOTENCY_CONFLICT;
      }
      if (refusal != null) {
        evaluation.refused.merge(refusal, 1L, Long::sum);
      }
    }
    return evaluation;
  }

  /** Returns why the job is refused, or null if it is eligible. */
  private @Nullable Problem refusal(LockedWork work, boolean scopeIsDisabled) {
    OptionalLong revision = jobs.getOrDefault(work.id(), OptionalLong.empty());
    boolean mayRunAgain = spec.kind() == CommandKind.RETRY;
    if (work.view().state() == WorkState.SUCCEEDED || (work.isFailedOrCanceled() && !mayRunAgain)) {
      return Problem.WORK_TERMINAL;
    } else if (revision.isPresent() && revision.getAsLong() != work.view().revision()) {
      return Problem.REVISION_CONFLICT;
    }
    return scopeIsDisabled && spec.makesRunnable()
        ? Problem.SCOPE_DISABLED
        : spec.refusal().apply(work);
  }

  private void execute(Connection transaction, List<LockedWork> eligible) throws SQLException {
    Predicate<LockedWork> keepsState = spec::keepsStateOf;
    RoundTrip roundTrip = new RoundTrip();
    add(roundTrip, DecisionSql.REVIVE, eligible, LockedWork::isFailedOrCanceled);
    add(roundTrip, DecisionSql.DECIDE, eligible, keepsState.negate());
    add(roundTrip, DecisionSql.KEEP, eligible, keepsState);
    add(roundTrip, CommandSql.RECORD, eligible, work -> true);
    Results results = roundTrip.send(transaction, null);
    List<String> nextStates =
        Stream.of(DecisionSql.CHANGE_STATE, DecisionSql.KEEP_STATE)
            .flatMap(statement -> results.all(statement).stream())
            .flatMap(Rows::stream)
            .map(row -> row.get(TransitionSql.NEXT))
            .toList();
    if (nextStates.size() != eligible.size()) {
      // This transaction locked and read the rows, so a mismatch is a bug in the library.
      throw new IllegalStateException("The command did not update every locked job");
    }
    if (nextStates.contains(READY)) {
      RoundTrip.execute(transaction, CommandSql.WAKE, new Binds());
    }
  }

  private void add(
      RoundTrip roundTrip,
      Script script,
      List<LockedWork> eligible,
      Predicate<LockedWork> condition) {
    List<UUID> ids = eligible.stream().filter(condition).map(LockedWork::id).toList();
    if (!ids.isEmpty()) {
      KnownResult result = spec.result();
      roundTrip.add(
          script,
          command
              .binds(ids)
              .set(DecisionSql.DECISION, TransitionSql.text(spec.decision()))
              .set(DecisionSql.RESULT_ARRAY, new byte[][] {result == null ? null : result.bytes()})
              .set(DecisionSql.CODE, spec.code())
              .set(DecisionSql.TIMEOUT_SECONDS, 0.0)
              .set(DecisionSql.RESTORED, spec.wasRestored())
              .set(DecisionSql.START_TIME, spec.startTime().toString())
              .set(CommandSql.AFFECTED, 1L));
    }
  }
}
