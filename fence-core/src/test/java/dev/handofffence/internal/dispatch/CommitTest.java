package dev.handofffence.internal.dispatch;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.about;
import static dev.handofffence.fixture.OneDecision.assertDone;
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

/** What a step locks, judges and flushes, seen from a second transaction (protocol section 3). */
class CommitTest {

  private Store store;
  private SteppedWorker worker;

  @BeforeEach
  void open() throws SQLException {
    store = new Store();
    worker = new SteppedWorker(store);
  }

  @AfterEach
  void close() throws SQLException {
    worker.close();
    store.close();
  }

  @Test
  void take_passesOverALockedRow() throws SQLException {
    var definition = Store.definition(ProviderSafety.IDEMPOTENT);
    UUID locked = store.write(definition);
    UUID free = store.write(definition);

    try (CallerSession other = CallerSession.open(store.database)) {
      lockDispatch(other, locked);
      assertThat(worker.takeBeside(free))
          .extracting(taken -> taken.claim().workId())
          .containsExactly(free);
    }
    assertThat(worker.claim(locked)).isNotNull();
  }

  /** A row that changed while the report waited has a new place, where it must be found. */
  @ParameterizedTest
  @CsvSource({"SUCCEEDED, SUCCEEDED, succeeded", "NO_EFFECT, FAILED, failed"})
  void reportThatWaitedForARenewal_isNotLost(Exit exit, NextState next, String state)
      throws Exception {
    UUID work = write();
    Claim claim = worker.claim(work);

    try (CallerSession renewal = CallerSession.open(store.database)) {
      HandoffLocks.nameTheScope(renewal);
      renewal.execute(
          "UPDATE durable.dispatch SET lease_expires_at = lease_expires_at + interval '1 second'"
              + " WHERE work_id = '"
              + work
              + "'");
      assertThat(worker.finish(claim, exit)).isNull();
      var report = worker.endAloneInBackground(claim, exit);
      worker.awaitBlockedBy(renewal);
      renewal.commit();

      assertThat(report.result()).isEqualTo(next);
    }
    assertThat(store.state(work)).isEqualTo(state);
  }

  /** A session with the row that wants the Work could meet a handoff that has the Work. */
  @Test
  void reportThatWaitsForTheWork_hasNotLockedItsRow() throws Exception {
    UUID work = write();
    Claim claim = worker.claim(work);

    try (CallerSession other = CallerSession.open(store.database)) {
      HandoffLocks.nameTheScope(other);
      other.execute("SELECT 1 FROM durable.work WHERE work_id = '" + work + "' FOR UPDATE");
      var report = worker.endAloneInBackground(claim, Exit.RETRY);
      worker.awaitBlockedBy(other);

      assertThat(
              new RowLocks(store.database)
                  .mayLock("durable.dispatch", "work_id = '" + work + "'", "FOR UPDATE"))
          .isTrue();
      other.commit();
      assertThat(report.result()).isEqualTo(NextState.READY);
    }
  }

  /** What it reads of the store is what was committed when it got the lock. */
  @Test
  void takeThatWaitedForARotation_takesNothing() throws Exception {
    UUID work = write();
    var lanes = Partitions.of(store.database);

    try (CallerSession rotation = CallerSession.open(store.database.superuser())) {
      rotation.execute(
          "SELECT pg_advisory_xact_lock(durable.epoch_lock_key());"
              + "UPDATE durable.store SET active_epoch = gen_random_uuid(), epoch_no = epoch_no + 1");
      var take = Background.start(() -> worker.claim(lanes, 8, 8));
      worker.awaitBlockedBy(rotation);
      rotation.commit();

      assertThat(take.result()).isEmpty();
    }
    assertThat(store.permits(work)).isEqualTo("null");
  }

  /** The statement that waits for the row does not see its permit, which stayed open for ever. */
  @Test
  void disablingThatWaitedForATake_settlesItsPermit() throws Exception {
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

  /** The claim was current when the report was sent, and is not when it has its lock. */
  @Test
  void reportThatWaited_isJudgedOnTheRowThatItHasLocked() throws Exception {
    UUID work = write();
    Claim claim = worker.claim(work);

    try (CallerSession thief = CallerSession.open(store.database)) {
      HandoffLocks.nameTheScope(thief);
      thief.execute(
          "UPDATE durable.dispatch SET lease_generation = 2, lease_owner = gen_random_uuid()"
              + " WHERE work_id = '"
              + work
              + "'");
      var report = worker.endAloneInBackground(claim, Exit.NO_EFFECT);
      worker.awaitBlockedBy(thief);
      thief.commit();

      assertThat(report.result()).isEqualTo(NextState.LATE);
    }
    assertThat(store.dispatch(work, "lease_generation")).isEqualTo("2");
    store.change("permit", work, "state = 'no_effect'");
    store.change("dispatch", work, "state = 'ready', lease_owner = NULL");
  }

  /** While it waited, the deadline passed: then it is no ordinary success any more. */
  @Test
  void successThatWaited_isJudgedByTheTimeAfterTheWait() throws Exception {
    UUID work = write();
    Claim claim = worker.claim(work);

    try (CallerSession handoff = CallerSession.open(store.database)) {
      HandoffLocks.take(handoff, work);
      handoff.execute(
          "UPDATE durable.dispatch SET deadline_at = clock_timestamp() WHERE work_id = '"
              + work
              + "'");
      var report = worker.endAloneInBackground(claim, Exit.SUCCEEDED);
      worker.awaitBlockedBy(handoff);
      handoff.commit();

      assertThat(report.result()).isEqualTo(NextState.SUSPENDED);
    }
    assertThat(store.permits(work)).isEqualTo("unresolved");
    assertThat(store.history(work)).contains("unresolved:succeeded_after_deadline");
  }

  @Test
  void waitingRotation_stallsNobodysRenewals() throws Exception {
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
  void waitingMigration_stallsNobodysRenewals(@TempDir Path scripts) throws Exception {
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

  /**
   * Checks a change that has to wait for an open handoff. It waits in slices, so that renewals do
   * not queue up behind it: the handoff stays open until they are through.
   */
  private void assertRenewalsPassDuring(Callable<?> change, Claim claim) throws Exception {
    UUID work = write();
    worker.claim(work);

    try (CallerSession handoff = CallerSession.open(store.database)) {
      HandoffLocks.take(handoff, work);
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

  /** Whatever the role's default is: a crash must not take back what a caller was told. */
  @Test
  void whatSomebodyIsTold_isFlushed_andRenewalsNeedNotBe() throws SQLException {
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
      fresh.finish(List.of(SteppedWorker.report(claim, Exit.SUCCEEDED)));
    }
    assertDone(store.operator().cancel(about(Store.SCOPE, store.enqueue(definition())), TICKET));
    store.rotateEpoch();

    assertThat(
            store.database.queryValue(
                "SELECT string_agg(DISTINCT step || ' ' || flushed, ', ') FROM public.commits"))
        .isEqualTo("accept on, decide on, end on, renew off, rotate on, take on");
  }

  private static void lockDispatch(CallerSession session, UUID work) throws SQLException {
    HandoffLocks.nameTheScope(session);
    session.execute("SELECT 1 FROM durable.dispatch WHERE work_id = '" + work + "' FOR UPDATE");
  }

  private UUID write() {
    return store.write(definition());
  }

  private static WorkContract<String, String> definition() {
    return Store.definition(ProviderSafety.IDEMPOTENT, Store.SOON)
        .timeout(Duration.ofHours(10))
        .leaseDuration(Duration.ofHours(1));
  }
}
