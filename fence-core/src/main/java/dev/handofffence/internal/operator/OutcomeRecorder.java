package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.operator.OperatorSql.WORK_ID;
import static dev.handofffence.internal.operator.OperatorSql.toText;

import dev.handofffence.Evidence;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.PayloadCodec;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.dispatch.AttemptOutcome;
import dev.handofffence.internal.dispatch.Decision;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreCheck;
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
 * Stores an outcome that a webhook, a reconciler or a worker with a stale claim has reported, and
 * updates the job as {@link OutcomeRules} determines. Uses the runtime role. Thread-safe.
 */
public record OutcomeRecorder(StoreIdentity store, String scope, Outcome outcome) {

  private static final Logger LOG = LoggerFactory.getLogger(OutcomeRecorder.class);
  private static final String OPERATION = "Recording an outcome";

  /** Validates an outcome that the application reports, and creates its recorder. */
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
    EncodedResult result = EncodedResult.of(evidence, codec);
    if (result != null) {
      Arguments.between("result size in bytes", result.bytes().length, 0, maxResultBytes);
    }
    return new OutcomeRecorder(
        store, scope, Outcome.of("application", reference, evidence, result));
  }

  /**
   * Records the outcome of an attempt. If the attempt has lost its claim but the provider accepted
   * its request, the outcome is stored as evidence instead.
   */
  public static NextState finish(
      Leases leases,
      Connection runtime,
      AttemptOutcome outcome,
      UUID providerKey,
      Duration lockTimeout)
      throws SQLException {
    NextState next = leases.finishOne(runtime, outcome, lockTimeout);
    if (next == NextState.LATE && outcome.exit().wasAccepted()) {
      new OutcomeRecorder(leases.store(), outcome.claim().scope(), Outcome.of(outcome))
          .recordLate(runtime, outcome.claim().workId(), providerKey, lockTimeout);
    }
    return next;
  }

  /**
   * Records a late outcome (succeeded or pending) in a new transaction on an autocommit connection.
   * Idempotent.
   */
  private void recordLate(Connection runtime, UUID work, UUID providerKey, Duration lockTimeout)
      throws SQLException {
    Binds timeout = new Binds().set(OutcomeSql.LOCK_TIMEOUT, lockTimeout.toMillis() + "ms");
    RoundTrip begin = begin().add(OutcomeSql.SET_LOCK_TIMEOUT, timeout);
    if (OwnTransaction.run(runtime, tx -> recordByIdOrProviderKey(tx, begin, work, providerKey))
        == OutcomeStatus.NOT_FOUND) {
      LOG.error(
          "The provider accepted the request of job {} with provider key {}, but the job no longer exists",
          work,
          providerKey);
    }
  }

  /**
   * Records the outcome for the job with the given ID. If a failover has lost that job, the
   * application may have enqueued the request again under a new ID. The outcome is then recorded
   * for the job with the same provider key.
   */
  private OutcomeStatus recordByIdOrProviderKey(
      Connection transaction, RoundTrip begin, UUID work, UUID providerKey) throws SQLException {
    OutcomeStatus status = record(transaction, begin, work);
    if (status != OutcomeStatus.NOT_FOUND) {
      return status;
    }
    Binds binds = OperatorSql.binds(scope).set(OutcomeSql.PROVIDER_KEY, providerKey);
    Rows repeated = RoundTrip.query(transaction, OutcomeSql.FIND_BY_PROVIDER_KEY, binds);
    return repeated.isEmpty() ? status : record(transaction, repeated.get(0).get(WORK.WORK_ID));
  }

  /** Records the outcome in a new transaction. */
  OutcomeStatus record(DataSource runtime, UUID work) {
    return LockTimeouts.inTransaction(runtime, OPERATION, tx -> record(tx, begin(), work));
  }

  /**
   * Records the outcome in a transaction that holds the epoch lock and has made the scope visible
   * to row-level security.
   */
  public OutcomeStatus record(Connection transaction, UUID work) throws SQLException {
    return record(transaction, new RoundTrip(), work);
  }

  private OutcomeStatus record(Connection transaction, RoundTrip begin, UUID id)
      throws SQLException {
    String source = outcome.source();
    AuditInfo audit = AuditInfo.reason("reported by the provider").actor(source).commandId(source);
    Binds binds = new Command(store, "complete", audit, "").bindJobs(scope, List.of(id));
    Results results =
        begin.add(OutcomeSql.LOCK_AND_READ, binds.set(WORK_ID, id)).send(transaction, null);
    StoreRecord actual = StoreSql.store(results.of(StoreSql.READ));
    // A stale claim may report its outcome even after an epoch rotation.
    StoreCheck.verify(actual, outcome.claim() == null ? store : store.inEpochOf(actual));
    LockedWork work = WorkUpdateSql.jobs(results).stream().findAny().orElse(null);
    if (work == null) {
      return OutcomeStatus.NOT_FOUND;
    }
    Rows earlier = results.of(OutcomeSql.OUTCOMES);
    boolean mayHaveLostAttempt =
        work.hasOldEpoch() || !results.of(OutcomeSql.LOST_ATTEMPT).isEmpty();
    OutcomeRules rules =
        new OutcomeRules(
            outcome, work, results.of(OutcomeSql.PERMITS), earlier, mayHaveLostAttempt);
    if (rules.isRepeated() || (work.view().isPurged() && rules.conflict() == null)) {
      return OutcomeStatus.DUPLICATE;
    }
    bind(binds.set(OutcomeSql.ENTRY, earlier.size() + 1), work, rules);
    writes(binds, work, rules).send(transaction, null);
    return rules.status();
  }

  private RoundTrip begin() {
    return new RoundTrip().add(CommandSql.BEGIN, OperatorSql.binds(scope));
  }

  private void bind(Binds binds, LockedWork work, OutcomeRules rules) {
    binds
        .set(OutcomeSql.GENERATION, rules.generation())
        .set(OutcomeSql.KIND, toText(outcome.kind()))
        .set(OutcomeSql.EVENT, outcome.claim() == null ? "outcome" : "late_outcome")
        .set(OutcomeSql.REFERENCE, Objects.requireNonNullElse(outcome.reference(), ""))
        .set(OutcomeSql.IS_REJECTED, rules.rejection().isPresent())
        .set(
            WorkUpdateSql.CODE,
            rules.rejection().orElse(Objects.requireNonNullElse(outcome.code(), "succeeded")))
        .set(WorkUpdateSql.RESULT_ARRAY, new byte[][] {result(work)})
        .set(WorkUpdateSql.TIMEOUT_SECONDS, outcome.timeout().toMillis() / 1000.0)
        .set(WorkUpdateSql.RESTORED, true)
        .set(WorkUpdateSql.START_TIME, Instant.EPOCH.toString());
  }

  /**
   * Returns the result to store, or null if there is none or it cannot be stored. Purged jobs and
   * jobs without a result type store no result.
   */
  private byte @Nullable [] result(LockedWork work) {
    EncodedResult result = outcome.result();
    String format = work.view().resultFormat();
    if (result == null || work.view().isPurged() || format.equals(PayloadCodecs.NONE)) {
      return null;
    } else if (!result.isCompatible(format)) {
      throw Arguments.invalid("the result must have the job's format " + format);
    }
    return result.bytes();
  }

  /** Builds the statements that store the outcome, record any conflict and update the job. */
  private static RoundTrip writes(Binds binds, LockedWork work, OutcomeRules rules) {
    RoundTrip writes = new RoundTrip().add(OutcomeSql.INSERT, binds);
    WorkConflict.Kind conflict = rules.conflict();
    if (conflict != null) {
      LOG.error(
          "Job {} has conflicting evidence ({}). Run `fence conflicts list`.", work.id(), conflict);
      writes.add(OutcomeSql.INSERT_CONFLICT, binds.set(OutcomeSql.CONFLICT_KIND, toText(conflict)));
    }
    if (!work.view().state().isTerminal()) {
      writes.add(OutcomeSql.UPDATE_JOB, binds);
    }
    Decision decision = rules.decision();
    if (decision != null) {
      binds.set(WorkUpdateSql.DECISION, toText(decision));
      writes.add(Script.of(WorkUpdateSql.CHANGE_STATE), binds);
    }
    return writes;
  }
}
