package dev.handofffence.telemetry;

import dev.handofffence.WorkListener;
import dev.handofffence.WorkState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A {@link WorkListener.Event} for a made-up job, so that tests can call a listener without running
 * a worker.
 */
record StubEvent(
    int attempt,
    Optional<WorkState> state,
    Optional<String> code,
    boolean hasFailed,
    Map<String, String> headers,
    Optional<Throwable> error)
    implements WorkListener.Event {

  StubEvent(
      int attempt,
      Optional<WorkState> state,
      Optional<String> code,
      boolean hasFailed,
      Map<String, String> headers) {
    this(
        attempt,
        state,
        code,
        hasFailed,
        headers,
        hasFailed ? code.map(IllegalStateException::new) : Optional.empty());
  }

  StubEvent causedBy(Throwable cause) {
    return new StubEvent(attempt, state, code, hasFailed, headers, Optional.of(cause));
  }

  static StubEvent success() {
    return new StubEvent(1, Optional.of(WorkState.SUCCEEDED), Optional.empty(), false, Map.of());
  }

  static StubEvent failure(String code) {
    return new StubEvent(1, Optional.of(WorkState.READY), Optional.of(code), true, Map.of());
  }

  @Override
  public String contract() {
    return "charge-card";
  }

  @Override
  public String scope() {
    return "tenant-a";
  }

  @Override
  public UUID workId() {
    return new UUID(1, 2);
  }

  @Override
  public Duration duration() {
    return Duration.ofMillis(200);
  }
}
