package dev.handofffence.test;

import dev.handofffence.WorkContext;
import dev.handofffence.test.FakeProvider.Behaviour;
import dev.handofffence.test.WatchedAttempt.Call;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;

/**
 * One Work and what goes wrong with it. Attempts run one after the other or one inside the other,
 * never side by side: the last one that has begun is the one that acts.
 */
final class Run {

  private final FaultScenario way;
  private final List<WatchedAttempt> attempts = new ArrayList<>();
  private final Deque<WatchedAttempt> running = new ArrayDeque<>();
  private final List<Runnable> repairs = new ArrayList<>();
  private boolean happened;

  Run(FaultScenario way) {
    this.way = way;
  }

  FaultScenario way() {
    return way;
  }

  synchronized WatchedAttempt begin(WorkContext<?, ?> work) {
    WatchedAttempt attempt = new WatchedAttempt(this, work);
    attempts.add(attempt);
    running.push(attempt);
    return attempt;
  }

  synchronized void end(WatchedAttempt attempt) {
    running.remove(attempt);
    repairs.forEach(Runnable::run);
    repairs.clear();
  }

  /** Puts something right again when the attempt has returned. */
  synchronized void afterwards(Runnable repair) {
    repairs.add(repair);
  }

  synchronized List<WatchedAttempt> attempts() {
    return List.copyOf(attempts);
  }

  /** Lets the planned thing happen, once. */
  void reach(Point point, WatchedAttempt attempt) throws Exception {
    if (isNow(point)) {
      if (!way.equals(Faults.NONE)) {
        attempt.note("[" + way.when() + "]");
      }
      way.fault().happen(attempt);
    }
  }

  private synchronized boolean isNow(Point point) {
    boolean isNow = !happened && point == way.at();
    happened |= isNow;
    return isNow;
  }

  /** Observes a call of the provider. */
  synchronized Behaviour called(UUID key) {
    WatchedAttempt attempt = running.peek();
    return attempt == null ? new Behaviour() {} : new ObservedCall(attempt, attempt.called(key));
  }

  private record ObservedCall(WatchedAttempt attempt, Call call) implements Behaviour {

    @Override
    public void before() throws Exception {
      attempt.reach(Point.CALLED);
    }

    @Override
    public void after(boolean isNew) throws Exception {
      call.applied = true;
      call.effective = isNew;
      attempt.note(isNew ? "effect" : "repeated key");
      attempt.reach(Point.APPLIED);
      call.answered = true;
    }
  }
}
