package dev.handofffence.test;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.test.FaultScenario.End;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.http.HttpTimeoutException;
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

/** All failures that an attempt can meet. */
final class Faults {

  static final FaultScenario NONE =
      new FaultScenario("nothing went wrong", Point.BEGUN, attempt -> {}, End.ANY);

  private static final List<Supplier<? extends Exception>> UNCLEAR_FAILURES =
      List.of(
          () -> new IllegalStateException("connection reset"),
          () -> new SocketTimeoutException("Read timed out"),
          () -> new HttpTimeoutException("request timed out"),
          () -> new UncheckedIOException(new SocketException("Connection reset")));

  private final WorkQueue queue;
  private final WorkContract<?, ?> contract;
  private final DSLContext owner;
  private final Others others;

  /** Actions of other processes during an attempt. */
  interface Others {

    /** Runs this Work until it has ended or waits for a decision. */
    void finish(WatchedAttempt attempt);

    /** Settles leases that have ended, and runs what is due. */
    void runDue();

    /** Accepts another Work of the same contract and runs it. */
    void runAnother(WatchedAttempt attempt);
  }

  Faults(WorkQueue queue, WorkContract<?, ?> contract, DSLContext owner, Others others) {
    this.queue = queue;
    this.contract = contract;
    this.owner = owner;
    this.others = others;
  }

  List<FaultScenario> all(List<Supplier<? extends Exception>> ofTheApplication, boolean usesFence) {
    List<FaultScenario> ways = new ArrayList<>(refusals());
    ways.addAll(ofTheDatabase());
    ways.addAll(betweenCommitAndSend(usesFence));
    Stream.concat(UNCLEAR_FAILURES.stream(), ofTheApplication.stream())
        .forEach(failure -> ways.addAll(ofTheProvider(failure)));
    ways.addAll(crashes());
    return ways;
  }

  private List<FaultScenario> refusals() {
    return List.of(
        way("the lease ended before the handoff", Point.BEGUN, this::endLease),
        way("another worker took over before the handoff", Point.BEGUN, this::takeOver),
        new FaultScenario(
            "the tenant was disabled before the handoff",
            Point.BEGUN,
            this::disable,
            End.ANY,
            true),
        new FaultScenario(
            "the Work was cancelled before the handoff", Point.BEGUN, this::cancel, End.ANY),
        new FaultScenario(
            "the deadline passed before the handoff", Point.BEGUN, this::expire, End.ANY),
        way("the epoch was rotated before the handoff", Point.BEGUN, this::rotateEpoch),
        way("the permit was settled before the handoff", Point.BEGUN, this::settlePermit),
        way("the lease ended during the step", Point.STEP_ANSWERED, this::endLease));
  }

  private static List<FaultScenario> ofTheDatabase() {
    return List.of(
        way("a statement of the step failed", Point.STEP, Faults::failNextStatement),
        way(
            "the connection of the step was lost",
            Point.STEP_ANSWERED,
            attempt -> StoreFaultsSql.loseConnection(attempt.transaction())),
        way(
            "the commit of the handoff failed",
            Point.STEP_ANSWERED,
            attempt -> StoreFaultsSql.failCommit(attempt.transaction())));
  }

  private List<FaultScenario> betweenCommitAndSend(boolean usesFence) {
    List<FaultScenario> ways = new ArrayList<>();
    ways.add(way("another Work ran between commit and send", Point.COMMITTED, others::runAnother));
    ways.add(
        way("another worker took over between commit and send", Point.COMMITTED, this::takeOver));
    ways.add(
        way("another worker took over while the provider was slow", Point.APPLIED, this::takeOver));
    if (usesFence) { // the library's own handoff looks at the token itself
      ways.add(
          way("the token fired between commit and send", Point.COMMITTED, WatchedAttempt::cancel));
    }
    return ways;
  }

  private static List<FaultScenario> ofTheProvider(Supplier<? extends Exception> failure) {
    String name = " (" + failure.get().getClass().getSimpleName() + ")";
    FaultScenario.Fault fault =
        attempt -> {
          throw failure.get();
        };
    return List.of(
        new FaultScenario(
            "the provider failed before its effect" + name, Point.CALLED, fault, End.ANY),
        way("the provider's answer was lost" + name, Point.APPLIED, fault));
  }

  private List<FaultScenario> crashes() {
    return List.of(
        way("the process died before the handoff", Point.BEGUN, this::crash),
        way("the process died in the step", Point.STEP_ANSWERED, this::crashInStep),
        way("the process died between commit and send", Point.COMMITTED, this::crash),
        way("the process died before the effect", Point.CALLED, this::crash),
        way("the process died after the effect", Point.APPLIED, this::crash),
        way("the process died before its report", Point.RETURNED, this::crash));
  }

  private static FaultScenario way(String when, Point at, FaultScenario.Fault fault) {
    return new FaultScenario(when, at, fault, End.SUCCESS);
  }

  private void endLease(WatchedAttempt attempt) {
    owner.transaction(tx -> StoreFaultsSql.endLease(tx.dsl(), attempt.work().id()));
  }

  private void takeOver(WatchedAttempt attempt) {
    endLease(attempt);
    others.finish(attempt);
  }

  private void disable(WatchedAttempt attempt) {
    owner.transaction(tx -> StoreFaultsSql.disableScope(tx.dsl(), attempt.work().scope()));
  }

  private void cancel(WatchedAttempt attempt) {
    queue.scope(attempt.work().scope()).cancel(contract, attempt.work().key());
  }

  private void expire(WatchedAttempt attempt) {
    owner.transaction(tx -> StoreFaultsSql.passDeadline(tx.dsl(), attempt.work().id()));
  }

  private void settlePermit(WatchedAttempt attempt) {
    owner.transaction(tx -> StoreFaultsSql.settlePermits(tx.dsl(), attempt.work().id()));
  }

  private void rotateEpoch(WatchedAttempt attempt) {
    UUID before = activate(UUID.randomUUID());
    attempt.afterwards(() -> activate(before));
  }

  private UUID activate(UUID epoch) {
    return owner.transactionResult(tx -> StoreFaultsSql.activateEpoch(tx.dsl(), epoch));
  }

  private void crash(WatchedAttempt attempt) {
    Crash crash = attempt.die();
    endLease(attempt);
    others.runDue();
    throw crash;
  }

  /** The server notices that the process is gone. */
  private void crashInStep(WatchedAttempt attempt) {
    try {
      StoreFaultsSql.loseConnection(attempt.transaction());
    } catch (DataAccessException e) {
      // as meant
    }
    crash(attempt);
  }

  private static void failNextStatement(WatchedAttempt attempt) {
    attempt.transaction(
        attempt.transaction().configuration().deriveAppending(new FailingStatement()).dsl());
  }

  /** Lets the server refuse the first statement, so that the transaction knows of it. */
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
