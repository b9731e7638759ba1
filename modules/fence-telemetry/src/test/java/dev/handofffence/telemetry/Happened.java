package dev.handofffence.telemetry;

import dev.handofffence.WorkListener;
import dev.handofffence.WorkState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** An event as the library tells of it. */
record Happened(
    int attempt, Optional<WorkState> state, Optional<String> code, Map<String, String> headers)
    implements WorkListener.Event {

  static Happened success() {
    return new Happened(1, Optional.of(WorkState.SUCCEEDED), Optional.empty(), Map.of());
  }

  static Happened failure(String code) {
    return new Happened(1, Optional.of(WorkState.READY), Optional.of(code), Map.of());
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
