package dev.handofffence.test;

import dev.handofffence.WorkContext;
import dev.handofffence.test.FakeProvider.Behavior;
import dev.handofffence.test.WatchedAttempt.Call;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;

/**
 * One execution of a scenario. Attempts are sequential or nested, so the most recently started one
 * is always the active one.
 */
final class Run {

  private final FaultScenario scenario;
  private final List<WatchedAttempt> attempts = new ArrayList<>();
  private final Deque<WatchedAttempt> running = new ArrayDeque<>();
  private final List<Runnable> cleanups = new ArrayList<>();
  private boolean injected;

  Run(FaultScenario scenario) {
    this.scenario = scenario;
  }

  FaultScenario scenario() {
    return scenario;
  }

  synchronized WatchedAttempt begin(WorkContext<?, ?> work) {
    WatchedAttempt attempt = new WatchedAttempt(this, work);
    attempts.add(attempt);
    running.push(attempt);
    return attempt;
  }

  synchronized void end(WatchedAttempt attempt) {
    running.remove(attempt);
    cleanups.forEach(Runnable::run);
    cleanups.clear();
  }

  /** Registers a cleanup action to run when the attempt returns. */
  synchronized void addCleanup(Runnable cleanup) {
    cleanups.add(cleanup);
  }

  synchronized List<WatchedAttempt> attempts() {
    return List.copyOf(attempts);
  }

  /** Keeps a completion callback's exception for the failure report. */
  synchronized void completionThrew(Throwable error) {
    if (!attempts.isEmpty()) {
      attempts.get(attempts.size() - 1).threw(error);
    }
  }

  /** Injects the fault the first time its point is reached. */
  void reach(Point point, WatchedAttempt attempt) throws Exception {
    if (shouldInject(point)) {
      if (!scenario.equals(Faults.NONE)) {
        attempt.note("[" + scenario.description() + "]");
      }
      scenario.fault().inject(attempt);
    }
  }

  private synchronized boolean shouldInject(Point point) {
    boolean shouldInject = !injected && point == scenario.point();
    injected |= shouldInject;
    return shouldInject;
  }

  /** Observes a call of the provider. */
  synchronized Behavior called(UUID key) {
    WatchedAttempt attempt = running.peek();
    return attempt == null ? new Behavior() {} : new ObservedCall(attempt, attempt.called(key));
  }

  private record ObservedCall(WatchedAttempt attempt, Call call) implements Behavior {

    @Override
    public void before() throws Exception {
      attempt.reach(Point.CALLED);
    }

    @Override
    public void mismatch() {
      call.mismatched = true;
      attempt.note("different parameters");
    }

    @Override
    public void after(boolean isNew) throws Exception {
      call.applied = true;
      call.effective = isNew;
      attempt.note(isNew ? "effect" : "repeated key");
      attempt.reach(Point.APPLIED);
      call.responded = true;
    }
  }
}
