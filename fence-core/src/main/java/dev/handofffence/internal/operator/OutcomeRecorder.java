package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.WORK;

import dev.handofffence.Evidence;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.PayloadCodec;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.dispatch.AttemptOutcome;
import dev.handofffence.internal.dispatch.Decision;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.dispatch.TransitionSql;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkConflict;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores and applies evidence that arrives outside a live claim, using the runtime role.
 * Thread-safe.
 */
public final class OutcomeRecorder {

  private static final Logger LOG = LoggerFactory.getLogger(OutcomeRecorder.class);
  private static final String OPERATION = "Recording an outcome";

  private final StoreIdentity store;
  private final String scope;
  private final Outcome outcome;

  OutcomeRecorder(StoreIdentity store, String scope, Outcome outcome) {
    this.store = store;
    this.scope = scope;
    this.outcome = outcome;
  }

  /** Validates an outcome from the application. */
  public static <R> OutcomeRecorder of(
      StoreIdentity store,
      String scope,
      String reference,
      Evidence<R> evidence,
      PayloadCodec<R> codec,
      int maxResultBytes) {
    Arguments.reference(reference);
    if (!evidence.isApplied() && evidence.rejectionCode().isEmpty()) {
      throw Arguments.invalid("evidence must be applied() or rejected(), but was " + evidence);
    }
    KnownResult result = KnownResult.of(evidence, codec);
    if (result != null) {
      Arguments.between("result size in bytes", result.bytes().length, 0, maxResultBytes);
    }
    return new OutcomeRecorder(
        store, scope, Outcome.of("application", reference, evidence, result));
  }

  /** Calls {@link Leases#finishOne}, and records the outcome as evidence if the claim is stale. */
  public static NextState finish(
      Leases leases,
      Connection runtime,
      AttemptOutcome outcome,
      UUID providerKey,
      Duration lockTimeout)
      throws SQLException {
    NextState next = leases.finishOne(runtime, outcome, lockTimeout);
    if (next == NextState.LATE && outcome.exit().wasAccepted()) {
      recordLate(runtime, leases.store(), outcome, providerKey, lockTimeout);
    }
    return next;
  }

  /**
   * Records a stale claim's success or pending outcome, in a new transaction on an autocommit
   * connection. Idempotent.
   */
  private static void recordLate(
      Connection runtime,
      StoreIdentity store,
      AttemptOutcome late,
      UUID providerKey,
      Duration lockTimeout)
      throws SQLException {
    OutcomeRecorder recorder = new OutcomeRecorder(store, late.claim().scope(), Outcome.of(late));
    UUID work = late.claim().workId();
    RoundTrip begin =
        recorder
            .begin()
            .add(
                OutcomeSql.SET_LOCK_TIMEOUT,
                new Binds().set(OutcomeSql.LOCK_TIMEOUT, lockTimeout.toMillis() + "ms"));
    if (OwnTransaction.run(runtime, tx -> recorder.recordOrForward(tx, begin, work, providerKey))
        == OutcomeStatus.NOT_FOUND) {
      LOG.error(
          "The provider accepted the request of job {} with provider key {}, but the job no longer exists",
          work,
          providerKey);
    }
  }

  /** If a failover has lost the job, its client may have enqueued it again under another ID. */
  private OutcomeStatus recordOrForward(
      Connection transaction, RoundTrip begin, UUID work, UUID providerKey) throws SQLException {
    OutcomeStatus status = record(transaction, begin, work);
    if (status != OutcomeStatus.NOT_FOUND) {
      return status;
    }
    Binds binds = CommandPreambleSql.scope(scope).set(OutcomeSql.PROVIDER_KEY, providerKey);
    Rows repeated =
        new RoundTrip()
            .add(Script.of(OutcomeSql.REPEATED_JOB), binds)
            .send(transaction, null)
            .of(OutcomeSql.REPEATED_JOB);
    return repeated.isEmpty() ? status : record(transaction, repeated.get(0).get(WORK.WORK_ID));
  }

  /** Records the outcome in a new transaction. */
  OutcomeStatus record(DataSource runtime, UUID work) {
    return LockTimeouts.inTransaction(runtime, OPERATION, tx -> record(tx, begin(), work));
  }

  /** Records the outcome in a transaction that holds the epoch lock and has set the scope. */
  public OutcomeStatus record(Connection transaction, UUID work) throws SQLException {
    return record(transaction, new RoundTrip(), work);
  }

  private OutcomeStatus record(Connection transaction, RoundTrip begin, UUID id)
      throws SQLException {
    AuditInfo audit =
        AuditInfo.reason("reported by the provider")
            .actor(outcome.source())
            .commandId(outcome.source());
    Binds binds =
        new Command(CommandKind.COMPLETE, scope, audit, "")
            .binds(List.of(id))
            .set(CommandPreambleSql.WORK_ID, id);
    Results results =
        begin
            .add(CommandSql.LOCK_SCOPE, binds)
            .add(DecisionSql.LOCK, binds)
            .add(CommandSql.READ, binds)
            .add(DecisionSql.READ, binds)
            .add(OutcomeSql.READ, binds)
            .send(transaction, null);
    StoreIdentity expected =
        outcome.claim() == null
            ? store
            : store.inEpochOf(StoreSql.store(results.of(StoreSql.READ)));
    CommandState.of(results, expected); // checks the store and epoch
    LockedWork work =
        results.of(DecisionSql.LOCKED_WORK).optional().map(DecisionSql::locked).orElse(null);
    if (work == null) {
      return OutcomeStatus.NOT_FOUND;
    }
    Rows earlier = results.of(OutcomeSql.OUTCOMES);
    OutcomeRules rules = new OutcomeRules(outcome, work, results.of(OutcomeSql.PERMITS), earlier);
    if (rules.isRepeated() || (work.view().isPurged() && rules.conflict() == null)) {
      return OutcomeStatus.DUPLICATE;
    }
    bind(binds.set(OutcomeSql.ENTRY, earlier.size() + 1), work, rules);
    writes(binds, work, rules).send(transaction, null);
    return rules.status();
  }

  private RoundTrip begin() {
    return new RoundTrip().add(CommandSql.BEGIN, CommandPreambleSql.scope(scope));
  }

  private void bind(Binds binds, LockedWork work, OutcomeRules rules) {
    binds
        .set(OutcomeSql.GENERATION, rules.generation())
        .set(OutcomeSql.KIND, TransitionSql.text(outcome.kind()))
        .set(OutcomeSql.EVENT, outcome.claim() == null ? "outcome" : "late_outcome")
        .set(OutcomeSql.REFERENCE, Objects.requireNonNullElse(outcome.reference(), ""))
        .set(OutcomeSql.IS_REJECTED, rules.rejection().isPresent())
        .set(
            DecisionSql.CODE,
            rules.rejection().orElse(Objects.requireNonNullElse(outcome.code(), "succeeded")))
        .set(DecisionSql.RESULT_ARRAY, new byte[][] {result(work)})
        .set(DecisionSql.TIMEOUT_SECONDS, outcome.timeout().toMillis() / 1000.0)
        .set(DecisionSql.RESTORED, true)
        .set(DecisionSql.START_TIME, Instant.EPOCH.toString());
  }

  private byte @Nullable [] result(LockedWork work) {
    KnownResult result = outcome.result();
    if (result == null
        || work.view().isPurged()
        || work.resultFormat().equals(PayloadCodecs.NONE)) {
      return null;
    } else if (!result.isCompatible(work.resultFormat())) {
      throw Arguments.invalid("the result must have the job's format " + work.resultFormat());
    }
    return result.bytes();
  }

  private static RoundTrip writes(Binds binds, LockedWork work, OutcomeRules rules) {
    RoundTrip writes = new RoundTrip().add(OutcomeSql.INSERT, binds);
    WorkConflict.Kind conflict = rules.conflict();
    if (conflict != null) {
      LOG.error(
          "Job {} has conflicting evidence ({}). Run `fence conflicts list`.", work.id(), conflict);
      writes.add(
          OutcomeSql.INSERT_CONFLICT,
          binds.set(OutcomeSql.CONFLICT_KIND, TransitionSql.text(conflict)));
    }
    if (!work.view().state().isTerminal()) {
      writes.add(OutcomeSql.MARK, binds);
    }
    Decision decision = rules.decision();
    return decision == null
        ? writes
        : writes.add(
            DecisionSql.DECIDE, binds.set(DecisionSql.DECISION, TransitionSql.text(decision)));
  }
}
