package dev.handofffence.internal.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Declarations;
import dev.handofffence.fixture.RowLocks;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.jobs.FactRows.Kind;
import dev.handofffence.internal.ledger.Declaration;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Fact.Source;
import dev.handofffence.internal.ledger.Permit;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.Change;
import dev.handofffence.internal.lifecycle.Exit;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.JobRow;
import dev.handofffence.internal.lifecycle.MemoryJob;
import dev.handofffence.internal.store.ScopeKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that a job is read back as the rules have left it. The tests of the rules rely on this,
 * because they use no database.
 */
class StoredJobTest {
  private static final UUID WORKER = UUID.randomUUID();
  private static final long SCOPE = ScopeKey.of(Store.SCOPE);

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract =
      Store.testContract(
          ProviderSafety.PROVIDER_KEYED, Store.LONG_BACKOFF.maxAge(Duration.ofDays(2)));
  private final UUID work =
      store.enqueue(
          Store.SCOPE,
          contract,
          request -> request.deadline(Instant.parse("2200-01-01T00:00:00Z")));

  @Test
  void everyColumnAndFact_survivesAWrite() throws SQLException {
    store.lease(work, WORKER);
    store.expireLease(work);
    apply(new Cause.Review());
    apply(new Cause.Reschedule(read().now().plusSeconds(60)));
    store.lease(work, WORKER);
    apply(ended(2, Exit.RETRY_BEFORE_EFFECT, null));
    apply(new Cause.Cancel());
    apply(new Cause.Inconclusive(WORKER, read().now(), null));
    apply(ended(1, Exit.PENDING, "op_1"));
    failOver();
    Declaration bank = Declaration.of("bank", ProviderSafety.IDEMPOTENT, null, read().now());
    Fact declined = FactRows.reported(Kind.REJECTED, Source.RECONCILER, "op_1", "no", null);
    apply(new Cause.Reported(declined.foundBy(bank)));
    Fact missed = FactRows.reported(Kind.NOT_FOUND, Source.RECONCILER, null, null, null);
    apply(new Cause.Resolved(missed.foundBy(bank)));
    assertThat(read().isFinished()).isTrue();

    apply(new Cause.Retry());
    store.lease(work, WORKER);
    apply(
        new Cause.Reported(
            FactRows.reported(Kind.APPLIED, Source.APPLICATION, "op_2", null, new byte[] {'x'})));
    apply(ended(read().row().generation, Exit.SUCCEEDED, "op_2"));
    store.database.execute("DELETE FROM durable.completion_event"); // the callback has run
    apply(
        new Cause.Reported(
            FactRows.reported(Kind.REJECTED, Source.APPLICATION, "op_2", "no", null)));
    assertThat(read().row().yesReported).isTrue();
    assertThat(new MemoryJob(read()).context().awaitsCallback()).isTrue();

    apply(new Cause.Resolved(FactRows.reported(Kind.APPLIED, Source.OPERATOR, null, null, null)));
    assertThat(new MemoryJob(read()).context().awaitsCallback()).isFalse();
  }

  @Test
  void finishedJob_hasItsDeadlineAndLastAttempt_andOnlyALossSkipsGenerations() throws SQLException {
    store.lease(work, WORKER);
    apply(ended(1, Exit.RETRY_BEFORE_EFFECT, null));
    store.lease(work, WORKER);
    apply(ended(1, Exit.PENDING, "op_1"));
    apply(ended(2, Exit.SUCCEEDED, "op_1"));

    JobRow row = read().row();

    assertThat(row.state.isTerminal()).isTrue();
    assertThat(row.deadline).isEqualTo("2200-01-01T00:00:00Z");
    assertThat(row.attempt).isEqualTo(2);
    assertThat(row.lostGeneration).isZero();
  }

  @ParameterizedTest
  @CsvSource({"text, true", "json, false"})
  void waitingFact_hasItsResultOnlyInTheJobsFormat(String format, boolean hasResult)
      throws SQLException {
    store.database.execute(
        """
        INSERT INTO durable.unmatched_outcome
            (scope_key, provider_key, contracts, lease_generation, kind, result_format, result, source)
        SELECT scope_key, provider_key, contract_name, 0, 'applied', '%s', 'x', 'application' FROM durable.work
        """
            .formatted(format));

    assertThat(read().facts().unmatched().values())
        .map(fact -> fact.result() != null)
        .containsExactly(hasResult);
  }

  @ParameterizedTest
  @CsvSource({
    // the safety of a first worker, what a second one declares, and the declaration of the loss
    "RECONCILE_BEFORE_RETRY, bank, IDEMPOTENT, , null MANUAL_RESOLUTION null",
    "PROVIDER_KEYED, bank, PROVIDER_KEYED, 24, bank PROVIDER_KEYED PT24H",
    "PROVIDER_KEYED, bank, PROVIDER_KEYED, 3, bank PROVIDER_KEYED PT3H",
    "PROVIDER_KEYED, other-bank, PROVIDER_KEYED, 24, null MANUAL_RESOLUTION null"
  })
  void loss_hasWhatTheWorkersHaveDeclared_unlessThatHasJustChanged(
      ProviderSafety earlier,
      String destination,
      ProviderSafety safety,
      @Nullable Integer hours,
      String expected)
      throws SQLException {
    var first =
        Declarations.withWindow(
            WorkContract.of(contract.name(), String.class, String.class, earlier));
    var second = WorkContract.of(contract.name(), String.class, String.class, safety);
    if (hours != null) {
      second = second.idempotencyWindow(Duration.ofHours(hours));
    }
    for (var declared : List.of(first.destination("bank"), second.destination(destination))) {
      store.makeDue(work);
      store
          .worker(declared, job -> WorkExit.retryBeforeEffect("busy"))
          .runOnce(1, Duration.ofMinutes(5));
    }

    failOver();

    Declaration loss = new MemoryJob(read()).ledger().requests().openLosses().get(0).declared();
    Duration window =
        loss.windowStart() == null ? null : Duration.between(loss.windowStart(), loss.windowEnd());
    assertThat(loss.destination() + " " + loss.safety() + " " + window).isEqualTo(expected);
  }

  @Test
  void lock_excludesAHandoff() throws SQLException {
    try (Connection owner = store.database.superuserPool().getConnection()) {
      owner.setAutoCommit(false);
      Jobs.lock(owner, JobKey.of(SCOPE, work));

      assertThat(new RowLocks(store.database).mayLock("durable.dispatch", "true", "FOR KEY SHARE"))
          .isFalse();
      owner.rollback();
    }
  }

  @Test
  void jobWithoutADispatchRowOrAnOutcome_hasNoState() throws SQLException {
    store.lease(work, WORKER);
    try (Connection owner = store.database.superuserPool().getConnection();
        var statement = owner.createStatement()) {
      owner.setAutoCommit(false);
      statement.execute("DELETE FROM durable.dispatch");

      assertThat(Jobs.lock(owner, JobKey.of(SCOPE, work))).isEmpty();
      owner.rollback();
    }
  }

  /** The superuser reads the job, so row-level security hides nothing. */
  @Test
  void rowsOfOtherAttemptsScopesAndContracts_areNotRead() throws SQLException {
    store.lease(work, WORKER);
    apply(ended(1, Exit.RETRY_BEFORE_EFFECT, null));
    store.lease(work, WORKER);
    store.database.executeWithoutTriggers(
        """
        DELETE FROM durable.handoff WHERE lease_generation = 2;
        INSERT INTO durable.route (scope_key, contract_name, provider_safety, destination)
        SELECT 1, contract_name, 'idempotent'::durable.provider_safety, 'bank' FROM durable.work
        UNION ALL SELECT scope_key, 'other', 'idempotent', 'bank' FROM durable.work;
        INSERT INTO durable.unmatched_outcome
            (scope_key, provider_key, contracts, lease_generation, kind, result_format, source)
        SELECT 1, provider_key, contract_name, 0, 'applied', 'none', 'application' FROM durable.work
        """);
    failOver();

    Job job = read();

    assertThat(job.facts().permits()).map(Permit::handedOff).containsExactly(true, false);
    assertThat(new MemoryJob(job).context().route()).isNull();
    assertThat(job.facts().unmatched()).isEmpty();
  }

  private Cause ended(int generation, Exit exit, @Nullable String reference) throws SQLException {
    return new Cause.Ended(
        work,
        generation,
        WORKER,
        /* isOfActiveEpoch= */ true,
        new MemoryJob(read()).ledger().lastDeclaration(),
        exit,
        exit == Exit.SUCCEEDED ? null : "code",
        null,
        exit == Exit.PENDING ? Duration.ofDays(1) : null,
        reference,
        /* wasStopped= */ false,
        /* followsRepeat= */ false,
        Cause.Found.NOTHING);
  }

  private void apply(Cause cause) throws SQLException {
    Change change;
    try (Connection owner = store.database.superuserPool().getConnection()) {
      owner.setAutoCommit(false);
      change = Jobs.apply(owner, Jobs.lock(owner, JobKey.of(SCOPE, work)).orElseThrow(), cause);
      owner.commit();
    }
    Job expected = new MemoryJob(change.job()).write(change).job();
    Job stored = read();

    assertThat(stored.facts())
        .as("after %s", cause)
        .usingRecursiveComparison()
        .ignoringFields("permits.owner", "permits.report.result")
        .isEqualTo(expected.facts());
    // The rules derive the first three again, and the others end with the dispatch row.
    List<String> ignored = new ArrayList<>(List.of("maySend", "hasOutcome", "reference"));
    if (stored.isFinished()) {
      ignored.addAll(List.of("lostLeases", "attempt", "generation", "failoverId"));
    } else {
      assertThat(
              store.dispatch(
                  work,
                  "concat_ws(' ', may_send::text, has_outcome::text, coalesce(reference, 'null'))"))
          .isEqualTo(
              "%s %s %s", change.row().maySend, change.row().hasOutcome, change.row().reference);
    }
    assertThat(stored.row())
        .as("after %s", cause)
        .usingRecursiveComparison()
        .ignoringFields(ignored.toArray(String[]::new))
        .isEqualTo(expected.row());
  }

  private Job read() throws SQLException {
    try (Connection owner = store.database.superuserPool().getConnection()) {
      return Jobs.lock(owner, JobKey.of(SCOPE, work)).orElseThrow();
    }
  }

  private void failOver() {
    store.database.execute("UPDATE durable.server SET timeline = 0; SELECT durable.check_server()");
  }
}
