package dev.handofffence.test;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkExit;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import org.jooq.DSLContext;
import org.jspecify.annotations.Nullable;

/** Records one attempt in the order of its events. For one thread at a time. */
final class WatchedAttempt {

  /** How far the attempt's handoff has come. */
  enum Phase {
    NONE,
    IN_STEP,
    DECIDING,
    PREPARED,
    COMMITTED,
    REFUSED
  }

  /** One call of the provider. */
  static final class Call {
    final UUID key;
    final Phase phase;
    final boolean afterCancellation;

    /** Whether it has reached the provider. */
    boolean applied;

    /** Whether it had an effect that the provider did not have before. */
    boolean effective;

    boolean answered;

    Call(UUID key, Phase phase, boolean afterCancellation) {
      this.key = key;
      this.phase = phase;
      this.afterCancellation = afterCancellation;
    }
  }

  private final Run run;
  private final WorkContext<?, ?> work;
  private final CancellationSource cancellation;
  private final List<String> events = new ArrayList<>();
  private final List<Call> calls = new ArrayList<>();
  private Phase phase = Phase.NONE;
  private boolean handedOff;
  private boolean usedFence;
  private boolean committed;
  private boolean saidNo;
  private boolean dead;
  private @Nullable DSLContext transaction;
  private @Nullable WorkExit<?> exit;

  WatchedAttempt(Run run, WorkContext<?, ?> work) {
    this.run = run;
    this.work = work;
    this.cancellation = CancellationSource.linkedTo(work.cancellation());
  }

  WorkContext<?, ?> work() {
    return work;
  }

  CancellationToken token() {
    return cancellation.token();
  }

  /** Fires the token that the executor sees. */
  void cancel() {
    note("token fired");
    cancellation.cancel();
  }

  /** Lets the planned thing happen if this is its point; throws what the application sees. */
  void reach(Point point) throws Exception {
    requireAlive();
    run.reach(point, this);
  }

  private void requireAlive() {
    if (dead) {
      throw new Crash();
    }
  }

  /** Puts something right again when the executor has returned. */
  void afterwards(Runnable repair) {
    run.afterwards(repair);
  }

  /** Ends the process of this attempt: its code has no effect any more. */
  Crash die() {
    note("died");
    dead = true;
    return new Crash();
  }

  boolean isDead() {
    return dead;
  }

  void note(String event) {
    events.add(event);
  }

  List<String> events() {
    return events;
  }

  void enter(Phase next) {
    handedOff = true;
    committed |= next == Phase.COMMITTED;
    phase = next;
  }

  Phase phase() {
    return phase;
  }

  void usedFence() {
    usedFence = true;
  }

  boolean hasUsedFence() {
    return usedFence;
  }

  boolean hasHandedOff() {
    return handedOff;
  }

  boolean hasCommitted() {
    return committed;
  }

  /** The application's step, which may be given a transaction of our own making. */
  interface Step<T> {
    T run(DSLContext tx) throws Exception;
  }

  /** Runs the application's step, in its transaction. */
  <T> T step(DSLContext tx, Step<T> step, Predicate<T> isYes) {
    enter(Phase.IN_STEP);
    transaction = tx;
    try {
      reach(Point.STEP);
      T answer = step.run(transaction);
      note(isYes.test(answer) ? "step said yes" : "step said no");
      saidNo |= !isYes.test(answer);
      reach(Point.STEP_ANSWERED);
      return answer;
    } catch (Exception e) {
      throw Sneaky.thrown(e);
    } finally {
      transaction = null;
      enter(Phase.DECIDING);
    }
  }

  /** Gives the step another way to the same transaction. */
  void transaction(DSLContext other) {
    transaction = other;
  }

  /** The handoff was committed and proven: the provider may be called. */
  void committed() {
    note("handoff committed");
    enter(Phase.COMMITTED);
    try {
      reach(Point.COMMITTED);
    } catch (Exception e) {
      throw Sneaky.thrown(e);
    }
  }

  /** The handoff was denied, refused or has failed. */
  void refused() {
    note("no handoff");
    enter(Phase.REFUSED);
  }

  boolean hasSaidNo() {
    return saidNo;
  }

  /** Returns the open transaction of the step. */
  DSLContext transaction() {
    if (transaction == null) {
      throw new IllegalStateException("There is no step");
    }
    return transaction;
  }

  Call called(UUID key) {
    requireAlive();
    note("called the provider");
    Call call = new Call(key, phase, token().isCancelled());
    calls.add(call);
    return call;
  }

  List<Call> calls() {
    return calls;
  }

  boolean hasEffect() {
    return calls.stream().anyMatch(call -> call.applied);
  }

  void returned(@Nullable WorkExit<?> how) {
    exit = how;
    note("returned " + Exits.describe(how));
  }

  @Nullable WorkExit<?> exit() {
    return exit;
  }
}
