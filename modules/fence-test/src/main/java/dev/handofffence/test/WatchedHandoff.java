package dev.handofffence.test;

import dev.handofffence.Handoff;
import dev.handofffence.WorkExit;
import dev.handofffence.test.WatchedAttempt.Phase;
import java.util.function.Function;

/** Records the progress of a handoff. */
record WatchedHandoff<T, R>(Handoff<T, R> handoff, WatchedAttempt attempt)
    implements Handoff<T, R> {

  @Override
  public Handoff<T, R> ifDenied(WorkExit.NoEffect<R> exit) {
    return new WatchedHandoff<>(handoff.ifDenied(exit), attempt);
  }

  @Override
  public <X extends Exception> Handoff<T, R> ifThrown(
      Class<X> type, Function<? super X, ? extends WorkExit<R>> exit) {
    attempt.recordMappedType(type);
    return new WatchedHandoff<>(handoff.ifThrown(type, exit), attempt);
  }

  @Override
  public WorkExit<R> thenSubmit(SendWith<T, WorkExit<R>> send) {
    attempt.enter(Phase.DECIDING);
    WorkExit<R> exit =
        handoff.thenSubmit(
            (key, value) -> {
              attempt.committed();
              try {
                return send.send(key, value);
              } catch (Exception e) {
                attempt.threw(e);
                throw e;
              }
            });
    if (attempt.phase() != Phase.COMMITTED) {
      attempt.refused();
    }
    return exit;
  }
}
