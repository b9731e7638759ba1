package dev.handofffence.internal.dispatch;

import static dev.handofffence.fixture.OperatorCommands.TICKET;
import static dev.handofffence.fixture.OperatorCommands.assertChangedOne;
import static dev.handofffence.fixture.OperatorCommands.jobFilter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.RowLocks;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.PGConnection;

/** Locking and durability, observed from a second transaction (protocol section 3). */
class CommitTest {

  private Store store;
  private SteppedWorker worker;

  @BeforeEach
  void open() throws SQLException {
    store = Store.unpooled();
    worker = new SteppedWorker(store);
  }

  @AfterEach
  void close() throws SQLException {
    worker.close();
    store.close();
  }

  @Test
  void claim_skipsLockedRow() throws SQLException {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    UUID locked = store.write(definition);
    UUID free = store.write(definition);

    try (CallerSession other = CallerSession.open(store.database)) {
      lockDispatch(other, locked);
      assertThat(worker.claimPartitionOf(free))
          .extracting(claimed -> claimed.claim().workId())
          .containsExactly(free);
    }
    assertThat(worker.claim(locked)).isNotNull();
  }

  /** The renewal changes the row's ctid while the outcome waits. */
  @ParameterizedTest
  @CsvSource({"SUCCEEDED, SUCCEEDED, succeeded", "NO_EFFECT, FAILED, failed"})
  void outcomeBlockedByRenewal_isRecorded(Exit exit, NextState next, String state)
      throws Exception {
    UUID work = write();
    Claim claim = worker.claim(work);

    try (CallerSession renewal = CallerSession.open(store.database)) {
      HandoffLocks.setScope(renewal);
      renewal.execute(
          "UPDATE durable.dispatch SET lease_expires_at = lease_expires_at + interval '1 second'"
              + " WHERE work_id = '"
              + work
              + "'");
      assertThat(worker.finish(claim, exit)).isNull();
      var outcome = worker.finishInBackground(claim, exit);
      worker.awaitBlockedBy(renewal);
      renewal.commit();

      assertThat(outcome.result()).isEqualTo(next);
    }
    assertThat(store.state(work)).isEqualTo(state);
  }

  /** Locking the dispatch row first could deadlock with a handoff. */
  @Test
  void outcomeBlockedOnWorkRow_hasNotLockedDispatchRow() throws Exception {
    UUID work = write();
    Claim claim = worker.claim(work);

    try (CallerSession other = CallerSession.open(store.database)) {
      HandoffLocks.setScope(other);
      other.execute("SELECT 1 FROM durable.work WHERE work_id = '" + work + "' FOR UPDATE");
      var outcome = worker.finishInBackground(claim, Exit.RETRY);
      worker.awaitBlockedBy(other);

      assertThat(
              new RowLocks(store.database)
                  .mayLock("durable.dispatch", "work_id = '" + work + "'", "FOR UPDATE"))
          .isTrue();
      other.commit();
      assertThat(outcome.result()).isEqualTo(NextState.READY);
    }
  }

  /** The store row must be read after the epoch lock is acquired. */
  @Test
  void claimBlockedByRotation_claimsNothing() throws Exception {
    UUID work = write();
    var partitions = Partitions.of(store.database);

    try (CallerSession rotation = CallerSession.open(store.database.superuser())) {
      rotation.execute(
          "SELECT pg_advisory_xact_lock(durable.epoch_lock_key());"
              + "UPDATE durable.store SET active_epoch = gen_random_uuid(), epoch_no = epoch_no + 1");
      var blockedClaim = Background.start(() -> worker.claim(partitions, 8, 8));
      worker.awaitBlockedBy(rotation);
      rotation.commit();

      assertThat(blockedClaim.result()).isEmpty();
    }
    assertThat(store.permits(work)).isEqualTo("null");
  }

  /** The new permit is not in the snapshot of the blocked statement. */
  @Test
  void scopeDisableBlockedByClaim_settlesItsPermit() throws Exception {
    UUID work = write();
    worker.connection.setAutoCommit(false);
    worker.claim(work);

    var disabling = Background.start(() -> store.operator().disableScope(Store.SCOPE, TICKET));
    Waits.untilBlockedBy(
        store.database, worker.connection.unwrap(PGConnection.class).getBackendPID());
    worker.connection.commit();

    assertThat(disabling.result()).isEqualTo(1);
    assertThat(store.state(work)).isEqualTo("suspended/scope_disabled");
    assertThat(store.permits(work)).isEqualTo("unresolved");
  }

  /** The claim becomes stale while the outcome waits for the lock. */
  @Test
  void blockedOutcome_isEvaluatedAgainstLockedRow() throws Exception {
    UUID work = write();
    Claim claim = worker.claim(work);

    try (CallerSession successor = CallerSession.open(store.database)) {
      HandoffLocks.setScope(successor);
      successor.execute(
          "UPDATE durable.dispatch SET lease_generation = 2, lease_owner = gen_random_uuid()"
              + " WHERE work_id = '"
              + work
              + "'");
      var outcome = worker.finishInBackground(claim, Exit.NO_EFFECT);
      worker.awaitBlockedBy(successor);
      successor.commit();

      assertThat(outcome.result()).isEqualTo(NextState.LATE);
    }
    assertThat(store.dispatch(work, "lease_generation")).isEqualTo("2");
    store.change("permit", work, "state = 'no_effect'");
    store.change("dispatch", work, "state = 'ready', lease_owner = NULL");
  }

  /** The deadline passes while the outcome waits for the lock. */
  @Test
  void blockedSuccess_usesTimeAfterLock() throws Exception {
    UUID work = write();
    Claim claim = worker.claim(work);

    try (CallerSession handoff = CallerSession.open(store.database)) {
      HandoffLocks.acquire(handoff, work);
      handoff.execute(
          "UPDATE durable.dispatch SET deadline_at = clock_timestamp() WHERE work_id = '"
              + work
              + "'");
      var outcome = worker.finishInBackground(claim, Exit.RETRY);
      worker.awaitBlockedBy(handoff);
      handoff.commit();

      assertThat(outcome.result()).isEqualTo(NextState.FAILED);
    }
    assertThat(store.permits(work)).isEqualTo("no_effect");
    assertThat(store.history(work)).contains("failed:code");
  }

  @Test
  void waitingRotation_doesNotBlockRenewals() throws Exception {
    Claim claim = worker.claim(write());

    assertRenewalsPassDuring(
        () -> {
          store.rotateEpoch();
          return true;
        },
        claim);

    assertThat(worker.renew(claim)).isNull();
  }

  @Test
  void waitingMigration_doesNotBlockRenewals(@TempDir Path scripts) throws Exception {
    Claim claim = worker.claim(write());
    Files.writeString(
        scripts.resolve("V9999__one_more.sql"),
        """
        SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '1 hour');
        CREATE TABLE durable.one_more ();
        """);
    Flyway flyway =
        Flyway.configure()
            .configuration(DurableDatabase.flyway(store.database.superuser()).getConfiguration())
            .locations(DurableDatabase.MIGRATIONS, "filesystem:" + scripts)
            .load();

    assertRenewalsPassDuring(flyway::migrate, claim);

    assertThat(worker.renew(claim)).isNotNull();
    assertThat(store.database.queryValue("SELECT to_regclass('durable.one_more')"))
        .isEqualTo("durable.one_more");
  }

  /** Asserts that renewals complete while a change waits for an open handoff. */
  private void assertRenewalsPassDuring(Callable<?> change, Claim claim) throws Exception {
    UUID work = write();
    worker.claim(work);

    try (CallerSession handoff = CallerSession.open(store.database)) {
      HandoffLocks.acquire(handoff, work);
      Background<?> waiting = Background.start(change);
      for (int i = 0; i < 3; i++) {
        store.change(
            "dispatch",
            claim.workId(),
            "lease_expires_at = clock_timestamp() + interval '20 minutes'");
        worker.awaitBlockedBy(handoff);
        assertThat(Duration.ofNanos(worker.renewed(claim).remainingNanos()))
            .isGreaterThan(Duration.ofMinutes(50));
      }
      assertThat(waiting.isDone()).isFalse();
      handoff.commit();
      assertThat(waiting.result()).isNotNull();
    }
  }

  /** Acknowledged changes must survive a crash, regardless of the role's synchronous_commit. */
  @Test
  void commits_areSynchronousExceptForRenewals() throws SQLException {
    store.database.execute(
        """
        ALTER DATABASE %s SET synchronous_commit = off;
        CREATE TABLE public.commits (step text, flushed text);
        GRANT INSERT ON public.commits TO PUBLIC;
        CREATE FUNCTION public.note() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
          INSERT INTO public.commits VALUES (TG_ARGV[0], current_setting('synchronous_commit'));
          RETURN NULL;
        END $$;
        CREATE TRIGGER note_acceptance AFTER INSERT ON durable.work EXECUTE FUNCTION public.note('accept');
        CREATE TRIGGER note_decision AFTER INSERT ON durable.operator_command EXECUTE FUNCTION public.note('decide');
        CREATE TRIGGER note_rotation AFTER UPDATE ON durable.store EXECUTE FUNCTION public.note('rotate');
        CREATE TRIGGER note_take AFTER INSERT ON durable.permit EXECUTE FUNCTION public.note('take');
        CREATE TRIGGER note_renewal AFTER UPDATE OF lease_expires_at ON durable.dispatch
          FOR EACH ROW WHEN (OLD.state = 'leased' AND NEW.state = 'leased') EXECUTE FUNCTION public.note('renew');
        CREATE TRIGGER note_end AFTER UPDATE ON durable.permit EXECUTE FUNCTION public.note('end');
        """
            .formatted(store.database.name()));
    UUID work = store.enqueue(definition());
    store
        .queue()
        .scope(Store.SCOPE)
        .enqueueAllAndCommit(
            List.of(definition().request("one", "note"), definition().request("two", "note")));

    try (SteppedWorker fresh = new SteppedWorker(store)) {
      Claim claim = fresh.claim(work);
      store.change(
          "dispatch", work, "lease_expires_at = clock_timestamp() + interval '20 minutes'");
      fresh.renew(claim);
      fresh.finish(List.of(SteppedWorker.outcome(claim, Exit.SUCCEEDED)));
    }
    assertChangedOne(
        store.operator().cancel(jobFilter(Store.SCOPE, store.enqueue(definition())), TICKET));
    store.rotateEpoch();

    assertThat(
            store.database.queryValue(
                "SELECT string_agg(DISTINCT step || ' ' || flushed, ', ') FROM public.commits"))
        .isEqualTo("accept on, decide on, end on, renew off, rotate on, take on");
  }

  private static void lockDispatch(CallerSession session, UUID work) throws SQLException {
    HandoffLocks.setScope(session);
    session.execute("SELECT 1 FROM durable.dispatch WHERE work_id = '" + work + "' FOR UPDATE");
  }

  private UUID write() {
    return store.write(definition());
  }

  private static WorkContract<String, String> definition() {
    return Store.definition(ProviderSafety.IDEMPOTENT, Store.SHORT_BACKOFF)
        .timeout(Duration.ofHours(10))
        .leaseDuration(Duration.ofHours(1));
  }
}
