package dev.handofffence.internal.worker;

import dev.handofffence.WorkListener;
import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.log.ApplicationError;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Publishes attempt events to the {@link WorkListener}. */
final class Events {

  private final WorkListener listener;

  Events(WorkListener listener) {
    this.listener = listener;
  }

  private record AttemptEvent(
      String contract,
      String scope,
      UUID workId,
      int attempt,
      Optional<WorkState> state,
      Optional<String> code,
      Optional<Throwable> error,
      Duration duration,
      Map<String, String> headers)
      implements WorkListener.Event {

    /** Omits the scope and headers, which may identify a customer. */
    @Override
    public String toString() {
      return "Event[contract=%s, workId=%s, attempt=%d]".formatted(contract, workId, attempt);
    }
  }

  void started(Attempt attempt) {
    long waited = attempt.work().waitedNanos() + attempt.nanosSinceClaim();
    publish(listener::onAttemptStarted, attempt, WorkState.LEASED, null, waited);
  }

  void handoffDecided(Attempt attempt, String code, long elapsedNanos) {
    publish(listener::onHandoff, attempt, WorkState.LEASED, code, elapsedNanos);
  }

  void exited(Attempt attempt, long elapsedNanos) {
    publish(listener::onAttemptFinished, attempt, WorkState.LEASED, attempt.code(), elapsedNanos);
  }

  void lost(Attempt attempt) {
    publish(listener::onLeaseLost, attempt, null, null, 0);
  }

  /** Publishes a recorded outcome, unless the executor was never called. */
  void ended(Attempt attempt, NextState next) {
    if (attempt.wasCalled()) {
      publish(
          listener::onOutcomeRecorded,
          attempt,
          next.state(),
          attempt.code(),
          attempt.nanosSinceClaim());
    }
  }

  void callFailed(CallReporter.Call call, Throwable error) {
    listener.onCallFailed(
        new AttemptEvent(
            call.contract(),
            call.scope(),
            call.workId(),
            call.number(),
            Optional.empty(),
            Optional.of(call.label()),
            Optional.of(error),
            Duration.ZERO,
            call.headers()));
  }

  private static void publish(
      Consumer<WorkListener.Event> callback,
      Attempt attempt,
      @Nullable WorkState state,
      @Nullable String code,
      long elapsedNanos) {
    callback.accept(
        new AttemptEvent(
            attempt.contractRow().name(),
            attempt.claim().scope(),
            attempt.workId(),
            attempt.claim().attempt(),
            Optional.ofNullable(state),
            Optional.ofNullable(code),
            attempt.error().map(ApplicationError::throwable),
            Duration.ofNanos(elapsedNanos),
            attempt.work().headers()));
  }
}
