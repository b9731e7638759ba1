package dev.handofffence.internal.store;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Work;
import dev.handofffence.WorkState;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A snapshot of a job, with its decoded payload and result. */
public record StoredWork<P, R>(
    UUID id,
    UUID providerKey,
    String scope,
    String key,
    @Nullable P payload,
    WorkState state,
    Optional<R> result,
    Optional<String> code,
    int attempt,
    Optional<Instant> dueAt,
    Map<String, String> headers)
    implements Work<P, R> {

  @Override
  public P payload() {
    if (payload == null) {
      throw new FenceException(Problem.WORK_PURGED);
    }
    return payload;
  }

  @Override
  public boolean isPurged() {
    return payload == null;
  }

  /** Omits application data, which may identify a customer. */
  @Override
  public String toString() {
    return "Work[id=" + id + ", state=" + state + "]";
  }
}
