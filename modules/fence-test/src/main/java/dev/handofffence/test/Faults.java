package dev.handofffence.test;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.test.FaultScenario.Expectation;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jooq.DSLContext;
import org.jooq.ExecuteContext;
import org.jooq.ExecuteListener;
import org.jooq.SQLDialect;
import org.jooq.exception.DataAccessException;
import org.jooq.impl.DSL;

/** The catalog of fault scenarios. */
final class Faults {

  static final FaultScenario NONE =
      new FaultScenario("no fault was injected", Point.BEGUN, attempt -> {}, Expectation.ANY);

  static final String KEY_EXPIRY = "the response was lost and no worker ran until the key expired";

  private static final List<Supplier<? extends Exception>> AMBIGUOUS_FAILURES =
      List.of(
          () -> new IllegalStateException("connection reset"),
          () -> new SocketTimeoutException("Read timed out"),
          () -> new HttpTimeoutException("request timed out"),
          () -> new UncheckedIOException(new SocketException("Connection reset")));

  private final WorkQueue queue;
  private final WorkContract<?, ?> contract;
  private final DSLContext owner;
  private final OtherWorkers otherWorkers;

  /** Actions of other processes during an attempt. */
  interface OtherWorkers {

    /** Runs the job until it is finished or suspended. */
    void finish(WatchedAttempt attempt);

    /** Recovers expired leases and runs due jobs. */
    void runDue();

    /** Enqueues and runs another job of the same contract. */
    void runAnother(WatchedAttempt attempt);
  }

  Faults(
      WorkQueue queue, WorkContract<?, ?> contract, DSLContext owner, OtherWorkers otherWorkers) {
    this.queue = queue;
    this.contract = contract;
    this.owner = owner;
    this.otherWorkers = otherWorkers;
  }

  List<FaultScenario> all(List<Supplier<? extends Exception>> clientFailures, boolean usesFence) {
    List<FaultScenario> scenarios = new ArrayList<>(refusals());
    scenarios.addAll(databaseFaults());
    scenarios.addAll(betweenCommitAndSend(usesFence));
    Stream.concat(AMBIGUOUS_FAILURES.stream(), clientFailures.stream())
        .forEach(failure -> scenarios.addAll(providerFaults(failure)));
    scenarios.addAll(crashes());
    return scenarios;
  }

  static FaultScenario keyExpiry(StoreTime store, Duration keyLifetime) {
    FaultScenario.Fault outage =
        attempt -> {
          store.advance(keyLifetime);
          throw new IllegalStateException("connection reset");
        };
    return new FaultScenario(KEY_EXPIRY, Point.APPLIED, outage, Expectation.ANY);
  }

  private List<FaultScenario> refusals() {
    return List.of(
        scenario("the lease expired before the handoff", Point.BEGUN, this::expireLease),
        scenario("another worker took over before the handoff", Point.BEGUN, this::takeOver),
        new FaultScenario(
            "the scope was disabled before the handoff",
            Point.BEGUN,
            this::disableScope,
            Expectation.ANY,
            true),
        new FaultScenario(
            "the job was canceled before the handoff", Point.BEGUN, this::cancel, Expectation.ANY),
        new FaultScenario(
            "the deadline passed before the handoff",
            Point.BEGUN,
            this::expireDeadline,
            Expectation.ANY),
        scenario("the epoch was rotated before the handoff", Point.BEGUN, this::rotateEpoch),
        scenario("the permit was settled before the handoff", Point.BEGUN, this::settlePermit),
        scenario(
            "the lease expired during the callback", Point.CALLBACK_RETURNED, this::expireLease));
  }

  private static List<FaultScenario> databaseFaults() {
    return List.of(
        scenario("a statement of the callback failed", Point.CALLBACK, Faults::failNextStatement),
        scenario(
            "the connection of the callback was lost",
            Point.CALLBACK_RETURNED,
            attempt -> StoreFaultsSql.loseConnection(attempt.transaction())),
        scenario(
            "the commit of the handoff failed",
            Point.CALLBACK_RETURNED,
            attempt -> StoreFaultsSql.failCommit(attempt.transaction())));
  }

  private List<FaultScenario> betweenCommitAndSend(boolean usesFence) {
    List<FaultScenario> scenarios = new ArrayList<>();
    scenarios.add(
        scenario(
            "another job ran between commit and send", Point.COMMITTED, otherWorkers::runAnother));
    scenarios.add(
        scenario(
            "another worker took over between commit and send", Point.COMMITTED, this::takeOver));
    scenarios.add(
        scenario(
            "another worker took over while the provider was slow", Point.APPLIED, this::takeOver));
    if (usesFence) { // thenSend checks the token itself
      scenarios.add(
          scenario(
              "the token was canceled between commit and send",
              Point.COMMITTED,
              WatchedAttempt::cancel));
    }
    return scenarios;
  }

  private static List<FaultScenario> providerFaults(Supplier<? extends Exception> failure) {
    String name = " (" + failure.get().getClass().getSimpleName() + ")";
    FaultScenario.Fault fault =
        attempt -> {
          throw failure.get();
        };
    return List.of(
        new FaultScenario(
            "the provider failed before its effect" + name, Point.CALLED, fault, Expectation.ANY),
        scenario("the provider's response was lost" + name, Point.APPLIED, fault));
  }

  private List<FaultScenario> crashes() {
    return List.of(
        scenario("the process died before the handoff", Point.BEGUN, this::crash),
        scenario(
            "the process died in the callback", Point.CALLBACK_RETURNED, this::crashInCallback),
        scenario("the process died between commit and send", Point.COMMITTED, this::crash),
        scenario("the process died before the effect", Point.CALLED, this::crash),
        scenario("the process died after the effect", Point.APPLIED, this::crash),
        scenario("the process died before recording the outcome", Point.RETURNED, this::crash));
  }

  private static FaultScenario scenario(
      String description, Point point, FaultScenario.Fault fault) {
    return new FaultScenario(description, point, fault, Expectation.SUCCESS);
  }

  private void expireLease(WatchedAttempt attempt) {
    owner.transaction(tx -> StoreFaultsSql.expireLease(tx.dsl(), attempt.work().id()));
  }

  private void takeOver(WatchedAttempt attempt) {
    expireLease(attempt);
    otherWorkers.finish(attempt);
  }

  private void disableScope(WatchedAttempt attempt) {
    owner.transaction(tx -> StoreFaultsSql.disableScope(tx.dsl(), attempt.work().scope()));
  }

  private void cancel(WatchedAttempt attempt) {
    queue.scope(attempt.work().scope()).cancel(contract, attempt.work().key());
  }

  private void expireDeadline(WatchedAttempt attempt) {
    owner.transaction(tx -> StoreFaultsSql.passDeadline(tx.dsl(), attempt.work().id()));
  }

  private void settlePermit(WatchedAttempt attempt) {
    owner.transaction(tx -> StoreFaultsSql.settlePermits(tx.dsl(), attempt.work().id()));
  }

  private void rotateEpoch(WatchedAttempt attempt) {
    UUID previousEpoch = activate(UUID.randomUUID());
    attempt.addCleanup(() -> activate(previousEpoch));
  }

  private UUID activate(UUID epoch) {
    return owner.transactionResult(tx -> StoreFaultsSql.activateEpoch(tx.dsl(), epoch));
  }

  private void crash(WatchedAttempt attempt) {
    Crash crash = attempt.die();
    expireLease(attempt);
    otherWorkers.runDue();
    throw crash;
  }

  /** Closes the connection first, as a real crash would. */
  private void crashInCallback(WatchedAttempt attempt) {
    try {
      StoreFaultsSql.loseConnection(attempt.transaction());
    } catch (DataAccessException e) {
      // expected: the connection was terminated
    }
    crash(attempt);
  }

  private static void failNextStatement(WatchedAttempt attempt) {
    attempt.transaction(
        attempt.transaction().configuration().deriveAppending(new FailingStatement()).dsl());
  }

  /** Fails the first statement on the server, which aborts the transaction. */
  private static final class FailingStatement implements ExecuteListener {

    private static final long serialVersionUID = 1L;

    private boolean failed;

    @Override
    public void executeStart(ExecuteContext context) {
      if (!failed) {
        failed = true;
        DSL.using(context.connection(), SQLDialect.POSTGRES).fetch("select 1 / 0");
      }
    }
  }
}
