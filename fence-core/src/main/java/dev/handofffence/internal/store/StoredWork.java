package dev.handofffence.internal.store;

import dev.handofffence.Work;
import dev.handofffence.WorkState;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A snapshot of a job, with its decoded payload and result. */
public record StoredWork<P, R>(
    UUID id,
    UUID providerKey,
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

  /** Omits application data, which may identify a customer. */
  @Override
  public String toString() {
    return "Work[id=" + id + ", state=" + state + "]";
  }
}
