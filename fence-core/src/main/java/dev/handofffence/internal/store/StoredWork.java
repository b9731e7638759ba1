package dev.handofffence.internal.store;

import dev.handofffence.Work;
import dev.handofffence.WorkState;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A Work as it was read, with payload and result. */
public record StoredWork<P, R>(
    UUID id,
    String scope,
    String key,
    P payload,
    WorkState state,
    Optional<R> result,
    Optional<String> code,
    int attempt,
    Optional<Instant> dueAt,
    Map<String, String> headers)
    implements Work<P, R> {

  /** Returns a text without keys, payload and result: they may name a customer. */
  @Override
  public String toString() {
    return "Work[id=" + id + ", state=" + state + "]";
  }
}
