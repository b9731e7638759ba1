package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;

import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.TransitionSql;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.sql.Binds;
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
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** One decision about some Works of one scope, in one transaction. Immutable. */
final class CommandBatch {

  private static final String READY = "ready";

  private final StoreIdentity store;
  private final Proposal proposal;
  private final Command command;
  private final Map<UUID, OptionalLong> works;

  /**
   * Makes the decision.
   *
   * @param decision a complete one
   * @param works with the revisions on which it rests; those that have another one are left alone
   */
  CommandBatch(
      StoreIdentity store,
      Proposal proposal,
      AuditInfo decision,
      String scope,
      Map<UUID, OptionalLong> works) {
    this.store = store;
    this.proposal = proposal;
    this.command = new Command(proposal.kind(), scope, decision, proposal.content());
    this.works = works;
  }

  /** The Works that the proposal fits, and why it does not fit the others. */
  private record Judgement(List<LockedWork> fit, Map<Problem, Long> refused) {

    CommandResult tally() {
      return CommandResult.of(fit.size(), refused);
    }
  }

  /**
   * Decides in a transaction of its own.
   *
   * @throws dev.handofffence.FenceException DUR118 when one of the Works stays locked
   */
  CommandResult carryOut(DataSource login) {
    return Refusable.run(
        () ->
            OwnTransaction.run(
                login, operation(), connection -> carryOut(connection, CommandSql.BEGIN)));
  }

  /**
   * Decides and records the commands.
   *
   * @param begin {@link CommandSql#BEGIN} or {@link CommandSql#BEGIN_CALLERS}
   */
  CommandResult carryOut(Connection transaction, Script begin) throws SQLException {
    Binds binds = command.binds(works.keySet());
    Judgement judged =
        judge(
            new RoundTrip()
                .add(begin, binds)
                .add(CommandSql.LOCK_SCOPE, binds)
                .add(DecisionSql.LOCK, binds)
                .add(CommandSql.READ, binds)
                .add(DecisionSql.READ, binds)
                .send(transaction, null));
    if (!judged.fit.isEmpty()) {
      carryOut(transaction, judged.fit);
    }
    return judged.tally();
  }

  /** Judges without locks; writes nothing. */
  CommandResult tryOut(DataSource login) {
    Binds binds = command.binds(works.keySet());
    return AutocommitConnection.with(
        login,
        operation(),
        connection ->
            judge(
                    new RoundTrip()
                        .add(CommandSql.SHOW, binds)
                        .add(CommandSql.READ, binds)
                        .add(DecisionSql.READ, binds)
                        .send(connection, null))
                .tally());
  }

  private String operation() {
    return "The command " + proposal.kind().text();
  }

  private Judgement judge(List<Rows> results) {
    CommandStart start = CommandStart.of(results, store);
    Judgement judged = new Judgement(new ArrayList<>(), new EnumMap<>(Problem.class));
    for (LockedWork work : results.get(3).map(DecisionSql::locked)) {
      Row before = start.performed().get(command.idFor(work.id()));
      Problem objection = null;
      if (before == null) {
        objection = objection(work, start.scopeIsDisabled());
        if (objection == null) {
          judged.fit.add(work);
        }
      } else if (!command.hasFingerprint(before.get(OPERATOR_COMMAND.FINGERPRINT))) {
        objection = Problem.IDEMPOTENCY_CONFLICT;
      }
      if (objection != null) {
        judged.refused.merge(objection, 1L, Long::sum);
      }
    }
    return judged;
  }

  /** Returns why a Work must stay as it is; null when the proposal fits. */
  private @Nullable Problem objection(LockedWork work, boolean scopeIsDisabled) {
    OptionalLong revision = works.getOrDefault(work.id(), OptionalLong.empty());
    boolean mayRunAgain = proposal.kind() == CommandKind.RETRY;
    if (work.view().state() == WorkState.SUCCEEDED
        || (work.hasEndedWithoutEffect() && !mayRunAgain)) {
      return Problem.WORK_TERMINAL;
    } else if (revision.isPresent() && revision.getAsLong() != work.view().revision()) {
      return Problem.REVISION_CONFLICT;
    }
    return scopeIsDisabled && proposal.letsWorkRun()
        ? Problem.SCOPE_DISABLED
        : proposal.objection().apply(work);
  }

  private void carryOut(Connection transaction, List<LockedWork> fit) throws SQLException {
    Predicate<LockedWork> isKept = proposal::keepsStateOf;
    RoundTrip trip = new RoundTrip();
    add(trip, DecisionSql.REVIVE, fit, LockedWork::hasEndedWithoutEffect);
    add(trip, DecisionSql.DECIDE, fit, isKept.negate());
    add(trip, DecisionSql.KEEP, fit, isKept);
    add(trip, CommandSql.RECORD, fit, work -> true);
    List<String> next = new ArrayList<>();
    trip.send(transaction, null)
        .forEach(rows -> next.addAll(rows.map(r -> r.get(TransitionSql.NEXT))));
    if (next.size() != fit.size()) {
      // The rows were locked and read by this transaction, so only a mistake of ours can lead here.
      throw new IllegalStateException(
          "A decision did not apply to the Work that was locked for it");
    }
    if (next.contains(READY)) {
      new RoundTrip().add(CommandSql.WAKE, new Binds()).send(transaction, null);
    }
  }

  private void add(
      RoundTrip trip, Script script, List<LockedWork> fit, Predicate<LockedWork> which) {
    List<UUID> ids = fit.stream().filter(which).map(LockedWork::id).toList();
    if (!ids.isEmpty()) {
      KnownResult result = proposal.result();
      trip.add(
          script,
          command
              .binds(ids)
              .set("decision", TransitionSql.text(proposal.decision()))
              .set("result", new byte[][] {result == null ? null : result.bytes()})
              .set("restored", proposal.wasRestored())
              .set("affected", 1L));
    }
  }
}
