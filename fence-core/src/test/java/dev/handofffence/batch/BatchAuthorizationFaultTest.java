package dev.handofffence.batch;

import static dev.handofffence.batch.Charges.TIMEOUT;
import static dev.handofffence.batch.Charges.query;
import static dev.handofffence.batch.Charges.together;
import static dev.handofffence.batch.Charges.until;
import static dev.handofffence.batch.Charges.upTo;
import static dev.handofffence.batch.Charges.usual;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.SendCheck;
import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.batch.Charges.Call;
import dev.handofffence.batch.Charges.Check;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Waits;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.testing.CapturedLog;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntFunction;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.TransactionalCallable;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Tests that a shared handoff makes every check of a single one, and that what goes wrong with one
 * job costs the others nothing.
 */
class BatchAuthorizationFaultTest extends ChargesFixture {

  private static final String FAILS_FOR_5 = "SELECT 1 / (job - 5) FROM unnest({0}) job";

  @ParameterizedTest
  @ValueSource(strings = {"error", "swallowed error", "deferred constraint", "changed scope"})
  void failureOfOneJob_costsNoOtherAnAttempt(String failure) {
    runTogether(
        Call.EACH,
        (tx, jobs) -> {
          List<Integer> allowed = usual(tx, jobs);
          if (jobs.contains(5)) {
            switch (failure) {
              case "error" -> query(tx, FAILS_FOR_5, jobs);
              case "deferred constraint" -> tx.execute("INSERT INTO public.once VALUES (1), (1)");
              case "changed scope" -> tx.execute("SELECT durable.set_scope('other')");
              default -> assertThatThrownBy(() -> query(tx, FAILS_FOR_5, jobs));
            }
          }
          return allowed;
        });

    assertChargedExcept(5);
    assertThat(job(5).state()).isEqualTo(WorkState.READY);
    assertThat(job(5).code()).contains("handoff_failed");
  }

  /** The last two flags are how a chain, a webhook or a restore stops a claim. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "lease_expires_at = clock_timestamp()",
        "deadline_at = clock_timestamp()",
        "cancel_requested_at = clock_timestamp()",
        "lease_owner = gen_random_uuid()",
        "may_send = false",
        "has_outcome = true",
        "store_changed = true"
      })
  void jobThatIsNotOrdinary_isLeftToItsOwnHandoff(String change) {
    beforeTheHandoff = () -> store.change("dispatch", job(5).workId(), change);

    runTogether(Call.EACH, Charges::usual);

    assertThat(charges.calls).contains(upTo(JOBS, 5));
    if (change.startsWith("has_outcome") || change.startsWith("store_changed")) {
      assertChargedExcept(); // its own handoff reads the rows that the flag stands for
    } else {
      assertChargedExcept(5);
    }
  }

  @ParameterizedTest
  @EnumSource
  void jobThatIsCanceledOrPaidBeforeTheHandoff_isNotAsked(Call call) {
    beforeTheHandoff =
        () -> {
          queue.cancel(charges.contract, "k1");
          queue.reportOutcome(
              charges.contract, job(5).providerKey(), "ch_5", Outcome.applied("paid"));
        };

    runTogether(call, Charges::usual);

    assertChargedExcept(1, 5);
    assertThat(charges.calls).containsExactly(upTo(JOBS, 1, 5));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoreOrDisabledScope_stopsAll(boolean isRestore) {
    beforeTheHandoff =
        isRestore
            ? store::rotateEpoch
            : () -> store.operator().disableScope("default", AuditInfo.reason("closed"));

    runTogether(Call.EACH, Charges::usual);

    assertThat(charges.calls).isEmpty();
    assertThat(charges.charged()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lease_expires_at", "deadline_at"})
  void limitThatExpiresDuringTheCheck_stopsItsJob(String column) {
    runTogether(
        Call.EACH,
        (tx, jobs) -> {
          if (jobs.size() > 1) {
            store.change("dispatch", job(6).workId(), column + " = clock_timestamp()");
            tx.execute("SELECT pg_sleep(0.12)"); // younger transactions rely on the entry's margin
          }
          return usual(tx, jobs);
        });

    assertChargedExcept(6);
  }

  @Test
  void cancellationDuringTheCheck_waits_andStopsADelayedSend() {
    var canceled = new CompletableFuture<Void>();
    charges.enqueue(queue, JOBS);
    Check check =
        (tx, jobs) -> {
          if (jobs.size() > 1) {
            var _ =
                Background.run(() -> queue.cancel(charges.contract, "k5"))
                    .thenAccept(canceled::complete);
            Waits.untilWaiting(store.database, 1);
          }
          return usual(tx, jobs);
        };

    run(
        charges
            .authorize(check)
            .send(job -> {
              canceled.join();
              BatchFixture.pass(Duration.ofMillis(150));
              SendCheck.current().begin();
              SendCheck.current().verify();
              return charges.charge(job);
            }),
        JOBS);

    assertThat(charges.charged()).isEqualTo(upTo(JOBS, 5));
    assertThat(job(5).effect()).isEqualTo(Effect.NO);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void delayAfterTheCommit_countsForEachJob(boolean exceedsTheTimeLimit) {
    charges.contract =
        charges.contract.sendTimeLimit(Duration.ofSeconds(exceedsTheTimeLimit ? 1 : 120));
    afterTheFirstCommit(() -> {
      store.requestCancellation(job(5).workId());
      BatchFixture.pass(Duration.ofMillis(exceedsTheTimeLimit ? 1000 : 150));
    });

    runTogether(Call.EACH, Charges::usual);

    assertThat(charges.charged()).isEqualTo(exceedsTheTimeLimit ? List.of() : upTo(JOBS, 5));
    assertThat(audit()).isEqualTo(upTo(JOBS));
  }

  @Test
  void lostAnswerToTheCommit_repeatsTheCheckOfEachJob() {
    afterTheFirstCommit(() -> {
      db.execute("UPDATE public.customer SET active = false WHERE id = 3");
      throw new IllegalStateException("The connection was lost");
    });

    runTogether(Call.EACH, Charges::usual);

    assertThat(charges.charged()).isEqualTo(upTo(JOBS, 3));
    assertThat(job(3).effect()).isEqualTo(Effect.NO);
  }

  private void afterTheFirstCommit(Runnable action) {
    var isFirst = new AtomicBoolean(true);
    useRunner(body -> {
      Object result = db.transactionResult(body);
      if (isFirst.getAndSet(false)) {
        action.run();
      }
      return result;
    });
  }

  private void useRunner(Function<TransactionalCallable<?>, Object> runner) {
    served =
        () ->
            WorkQueue.builder(
                store.runtime(),
                new TransactionRunner() {
                  @Override
                  @SuppressWarnings("unchecked")
                  public <T> T inNewTransaction(TransactionalCallable<T> body) {
                    return (T) runner.apply(body);
                  }
                });
  }

  @Test
  void runnerThatRollsBackSilently_approvesNobody() {
    var isFirst = new AtomicBoolean(true);
    useRunner(body ->
        db.transactionResult(tx -> {
          Object result = body.run(tx);
          if (isFirst.getAndSet(false)) {
            tx.dsl().connection(Connection::rollback);
          }
          return result;
        }));

    runTogether(Call.EACH, Charges::usual);

    assertChargedExcept();
  }

  @Test
  void connectionThatEndsDuringTheCommit_approvesNobody() {
    String trigger =
        """
        CREATE FUNCTION pg_temp.die() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60); RETURN NULL; END';
        CREATE TEMPORARY TABLE fatal ();
        CREATE CONSTRAINT TRIGGER die AFTER INSERT ON fatal INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.die();
        INSERT INTO fatal DEFAULT VALUES
        """;
    var isArmed = new AtomicBoolean();

    runTogether(
        Call.EACH,
        (tx, jobs) -> {
          if (jobs.size() > 1) {
            tx.execute(trigger);
            isArmed.set(true);
          }
          return usual(tx, jobs);
        });

    assertThat(isArmed).isTrue();
    assertChargedExcept();
  }

  @Test
  void lockedCustomer_delaysOnlyItsOwnJob() throws Exception {
    try (var other = CompetingTransaction.open(store.database)) {
      other.execute("SELECT FROM public.customer WHERE id = 8 FOR UPDATE");
      var run = Background.run(() -> runTogether(Call.EACH, Charges::usual));
      until(() -> charges.charged().size() == JOBS - 1);
      other.commit();
      run.join();
    }

    assertChargedExcept();
  }

  /** Job 8 hangs in Java, where it ignores interrupts, and holds the locks of the whole list. */
  @Test
  @Tag("slow")
  void checkThatHangs_delaysOnlyItsOwnJob() {
    var release = new CompletableFuture<Void>();
    Check check =
        (tx, jobs) -> {
          List<Integer> allowed = usual(tx, jobs);
          if (jobs.contains(8)) {
            release.join();
          }
          return allowed;
        };
    // The lock timeout is less than the grace period of a single handoff's transaction.
    served = () -> WorkQueue.builder(db).handoffLockTimeout(Duration.ofSeconds(3));

    var run = Background.run(() -> runTogether(Call.EACH, check));
    try {
      until(() -> charges.charged().size() == JOBS - 1 || run.isDone());
    } finally {
      release.complete(null);
    }
    run.join();

    assertChargedExcept();
  }

  @Test
  @Tag("slow")
  void slowDeferredTrigger_delaysOnlyItsOwnJob() {
    String trigger =
        """
        CREATE OR REPLACE FUNCTION pg_temp.stall() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN WHILE (SELECT used FROM public.customer WHERE id = 100) = 0 LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN NULL; END';
        CREATE TEMPORARY TABLE stalling () ON COMMIT DROP;
        CREATE CONSTRAINT TRIGGER stall AFTER INSERT ON stalling INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.stall();
        INSERT INTO stalling DEFAULT VALUES
        """;
    Check check =
        (tx, jobs) -> {
          if (jobs.contains(8)) {
            tx.execute(trigger);
          }
          return usual(tx, jobs);
        };

    var run = Background.run(() -> runTogether(Call.EACH, check));
    try {
      until(() -> charges.charged().size() == JOBS - 1);
    } finally {
      db.execute("UPDATE public.customer SET used = 1 WHERE id = 100");
    }
    run.join();

    assertChargedExcept();
  }

  @Test
  void oppositeLockOrders_makeNoVictim() {
    var haveOneLock = new CountDownLatch(2);
    IntFunction<Check> beginningWith =
        first ->
            (tx, jobs) -> {
              for (int id : jobs.size() == 1 ? List.<Integer>of() : List.of(first, 201 - first)) {
                tx.execute("SELECT FROM public.customer WHERE id = ? FOR NO KEY UPDATE", id);
                haveOneLock.countDown();
                awaitBriefly(haveOneLock);
              }
              return usual(tx, jobs);
            };
    charges.enqueue(queue, JOBS);
    var one =
        worker(charges.definition(Call.EACH, beginningWith.apply(100)), together(4, () -> {}));
    var two =
        worker(charges.definition(Call.EACH, beginningWith.apply(101)), together(4, () -> {}));

    try (var log = CapturedLog.start()) {
      var other = Background.run(() -> one.runOnce(4, TIMEOUT));
      two.runOnce(4, TIMEOUT);
      other.join();

      assertThat(log.text()).doesNotContain("deadlock");
    }
    assertChargedExcept();
  }

  /** Waits for less than the time limit of a list. */
  private static void awaitBriefly(CountDownLatch latch) {
    try {
      var _ = latch.await(800, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void checkThatFailsForLists_soonGetsNone() {
    charges.enqueue(queue, 200);
    Check check =
        (tx, jobs) -> {
          if (jobs.size() > 1) {
            tx.execute("SELECT pg_sleep(0.5)");
            throw new IllegalStateException("too many parameters");
          }
          return usual(tx, jobs);
        };

    worker(charges.definition(Call.FILE, check), _ -> () -> {})
        .concurrency(8)
        .runOnce(200, TIMEOUT);

    assertThat(charges.charged()).isEqualTo(upTo(200));
    assertThat(charges.calls.stream().limit(12).filter(jobs -> jobs.size() > 1)).hasSize(1);
  }

  /** Where a worker is killed, with the number of jobs that may have been sent. */
  enum Kill {
    DURING_THE_CHECK(Call.EACH, 0),
    DURING_THE_CALLS(Call.EACH, JOBS),
    BEFORE_THE_FILE(Call.FILE, 0);

    final Call call;
    final int ambiguous;

    Kill(Call call, int ambiguous) {
      this.call = call;
      this.ambiguous = ambiguous;
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("nightly")
  void killedWorker_leavesOnlyJobsAmbiguousThatMayHaveSent(Kill kill) {
    charges.enqueue(queue, JOBS);
    try (ChildJvm child = ChildJvm.start(Sender.class, store.database.jdbcUrl(), kill.name())) {
      assertThat(child.next()).isEqualTo("stopped");
    }
    Waits.until(
        store.database,
        "SELECT count(*) = 0 FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'killed'");
    assertThat(audit().isEmpty()).isEqualTo(kill == Kill.DURING_THE_CHECK);
    store.database.executeWithoutTriggers("UPDATE durable.dispatch SET lease_expires_at = now()");

    store.review();
    run(charges.definition(kill.call, Charges::usual), 0);
    store.database.execute("UPDATE durable.dispatch SET due_at = now() WHERE state = 'ready'");
    run(charges.definition(kill.call, Charges::usual), 0);

    assertThat(charges.charged()).isEqualTo(upTo(JOBS - kill.ambiguous));
    assertThat(upTo(JOBS))
        .filteredOn(number -> job(number).effect() == Effect.UNKNOWN)
        .hasSize(kill.ambiguous);
  }

  /** The worker's process. Its arguments are the database's URL and the point at which it stops. */
  static final class Sender {

    private Sender() {}

    public static void main(String[] arguments) {
      ChildJvm.exitWithParent(() -> {});
      Kill kill = Kill.valueOf(arguments[1]);
      Charges charges = new Charges();
      Runnable stop =
          () -> {
            ChildJvm.print("stopped");
            new CompletableFuture<Void>().join();
          };
      Check check =
          (tx, jobs) -> {
            List<Integer> allowed = usual(tx, jobs);
            if (kill == Kill.DURING_THE_CHECK || jobs.equals(List.of(JOBS))) {
              stop.run();
            }
            return kill == Kill.BEFORE_THE_FILE ? upTo(JOBS - 1) : allowed;
          };
      var calls = new AtomicInteger();
      var definition =
          kill.call == Call.FILE
              ? charges.definition(Call.FILE, check)
              : charges
                  .authorize(kill == Kill.DURING_THE_CALLS ? Charges::usual : check)
                  .send(_ -> {
                    if (calls.incrementAndGet() == JOBS) {
                      stop.run();
                    }
                    return new CompletableFuture<WorkExit<String>>().join();
                  });
      var db = DSL.using(connect(arguments[0], DurableDatabase.RUNTIME), SQLDialect.POSTGRES);
      db.transaction(tx -> usual(tx.dsl(), List.of()));
      var binder = together(kill.call == Call.EACH ? JOBS : 0, () -> {});
      Worker.builder(WorkQueue.builder(db).scopeBinder(binder).build())
          .dispatcher(connect(arguments[0], DurableDatabase.DISPATCHER))
          .register(definition)
          .runOnce(JOBS, TIMEOUT);
    }

    private static DataSource connect(String url, String role) {
      PGSimpleDataSource source = new PGSimpleDataSource();
      source.setUrl(url);
      source.setUser(role);
      source.setPassword(DurableDatabase.PASSWORD);
      source.setApplicationName("killed");
      return source;
    }
  }
}
