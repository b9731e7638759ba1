package dev.handofffence.test;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkExit;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jooq.DSLContext;
import org.jspecify.annotations.Nullable;

/** Records the events of one attempt. Not thread-safe. */
final class WatchedAttempt {

  /** The progress of the attempt's handoff. */
  enum Phase {
    NONE,
    IN_CALLBACK,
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

    /** Whether the call has reached the provider. */
    boolean applied;

    /** Whether the call had a new effect. */
    boolean effective;

    boolean responded;

    /** Whether the provider refused the call because its parameters had changed. */
    boolean mismatched;

    Call(UUID key, Phase phase, boolean afterCancellation) {
      this.key = key;
      this.phase = phase;
      this.afterCancellation = afterCancellation;
    }
  }

  private final Run run;
  private final WorkContext<?, ?> work;
  private final CancellationSource cancellation;
  private final List<Throwable> errors = new CopyOnWriteArrayList<>();
  private final List<String> events = new ArrayList<>();
  private final List<Call> calls = new ArrayList<>();
  private final List<Class<?>> mappedTypes = new ArrayList<>();
  private Phase phase = Phase.NONE;
  private boolean handedOff;
  private boolean usedFence;
  private boolean committed;
  private boolean denied;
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

  /** Cancels the executor's token. */
  void cancel() {
    note("token was canceled");
    cancellation.cancel();
  }

  /** Injects the scenario's fault if it belongs to this point. */
  void reach(Point point) throws Exception {
    requireAlive();
    run.reach(point, this);
  }

  private void requireAlive() {
    if (dead) {
      throw new Crash();
    }
  }

  /** Registers a cleanup action to run when the executor returns. */
  void addCleanup(Runnable cleanup) {
    run.addCleanup(cleanup);
  }

  /** Marks the attempt as crashed, which blocks further effects. */
  Crash die() {
    note("died");
    dead = true;
    return new Crash();
  }

  /** Records an exception type that the executor passes to {@code ifThrown}. */
  void recordMappedType(Class<?> type) {
    mappedTypes.add(type);
  }

  List<Class<?>> mappedTypes() {
    return mappedTypes;
  }

  boolean isDead() {
    return dead;
  }

  void note(String event) {
    events.add(event);
  }

  /** Keeps an exception for the failure report, unless it simulates a crash. */
  void threw(Throwable error) {
    if (!dead && !errors.contains(error)) {
      errors.add(error);
    }
  }

  List<Throwable> errors() {
    return errors;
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

  /** The application's callback, which may receive an instrumented transaction. */
  interface Callback<T> {
    T run(DSLContext tx) throws Exception;
  }

  /** Runs the application's callback in the handoff transaction. */
  <T> T callback(DSLContext tx, Callback<T> callback, Predicate<T> isAllowed) {
    enter(Phase.IN_CALLBACK);
    transaction = tx;
    try {
      reach(Point.CALLBACK);
      T result = callback.run(transaction);
      note(isAllowed.test(result) ? "callback allowed" : "callback denied");
      denied |= !isAllowed.test(result);
      reach(Point.CALLBACK_RETURNED);
      return result;
    } catch (Exception e) {
      threw(e);
      throw Sneaky.thrown(e);
    } finally {
      transaction = null;
      enter(Phase.DECIDING);
    }
  }

  /** Replaces the callback's context with an instrumented one for the same transaction. */
  void transaction(DSLContext instrumented) {
    transaction = instrumented;
  }

  /** Records a confirmed commit, after which the provider may be called. */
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

  boolean wasDenied() {
    return denied;
  }

  /** Returns the callback's open transaction. */
  DSLContext transaction() {
    if (transaction == null) {
      throw new IllegalStateException("No callback is running");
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

  void returned(@Nullable WorkExit<?> returnedExit) {
    exit = returnedExit;
    note("returned " + Exits.describe(returnedExit));
  }

  @Nullable WorkExit<?> exit() {
    return exit;
  }
}
