package dev.handofffence.internal.store;

import dev.handofffence.Effect;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Work;
import dev.handofffence.WorkState;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A snapshot of a job. The payload and result are decoded only when they are requested. */
public record StoredWork<P, R>(
    UUID workId,
    UUID providerKey,
    String scope,
    String key,
    @Nullable Supplier<P> payloadDecoder,
    WorkState state,
    Effect effect,
    Supplier<Optional<R>> resultDecoder,
    Optional<String> code,
    int attempt,
    Optional<Instant> dueAt,
    Map<String, String> headers,
    Optional<String> reference)
    implements Work<P, R> {

  /** Returns the job with a more recent answer than the stored one. */
  public StoredWork<P, R> withEffect(Effect current, @Nullable String currentReference) {
    return new StoredWork<>(
        workId,
        providerKey,
        scope,
        key,
        payloadDecoder,
        state,
        current,
        resultDecoder,
        code,
        attempt,
        dueAt,
        headers,
        Optional.ofNullable(currentReference));
  }

  @Override
  public P payload() {
    if (payloadDecoder == null) {
      throw new FenceException(Problem.WORK_PURGED);
    }
    return payloadDecoder.get();
  }

  @Override
  public Optional<R> result() {
    return resultDecoder.get();
  }

  @Override
  public boolean isPurged() {
    return payloadDecoder == null;
  }

  /** Omits application data, which may identify a customer. */
  @Override
  public String toString() {
    return "Work[id=" + workId + ", state=" + state + "]";
  }
}
