package dev.handofffence.internal.worker;

import dev.handofffence.WorkListener;
import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.NextState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tells the application's listeners about attempts. */
final class Events {

  private final WorkListener listener;

  Events(WorkListener listener) {
    this.listener = listener;
  }

  private record Fact(
      String contract,
      String scope,
      UUID workId,
      int attempt,
      Optional<WorkState> state,
      Optional<String> code,
      Duration duration,
      Map<String, String> headers)
      implements WorkListener.Event {}

  void started(Attempt attempt) {
    long waited = attempt.work().waitedNanos() + attempt.nanosSinceTake();
    tell(listener::onAttemptStarted, attempt, WorkState.LEASED, null, waited);
  }

  void decided(Attempt attempt, String code, long tookNanos) {
    tell(listener::onHandoff, attempt, WorkState.LEASED, code, tookNanos);
  }

  void exited(Attempt attempt, long tookNanos) {
    tell(listener::onAttemptFinished, attempt, WorkState.LEASED, attempt.code(), tookNanos);
  }

  void lost(Attempt attempt) {
    tell(listener::onLeaseLost, attempt, null, null, 0);
  }

  /** Tells how an attempt was recorded; not what was handed back without having begun. */
  void ended(Attempt attempt, NextState next) {
    if (attempt.hasBegun()) {
      tell(
          listener::onOutcomeRecorded,
          attempt,
          next.state(),
          attempt.code(),
          attempt.nanosSinceTake());
    }
  }

  private static void tell(
      Consumer<WorkListener.Event> event,
      Attempt attempt,
      @Nullable WorkState state,
      @Nullable String code,
      long tookNanos) {
    event.accept(
        new Fact(
            attempt.terms().name(),
            attempt.claim().scope(),
            attempt.workId(),
            attempt.claim().attempt(),
            Optional.ofNullable(state),
            Optional.ofNullable(code),
            Duration.ofNanos(tookNanos),
            attempt.work().headers()));
  }
}
