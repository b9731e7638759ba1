package dev.handofffence.internal.schedule;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.store.WorkReader;
import dev.handofffence.internal.thread.Threads;
import dev.handofffence.internal.validation.Arguments;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the payloads of schedules on other threads, because a codec or an upgrade may never
 * return. Thread-safe.
 *
 * <p>A call that times out is left running. Meanwhile, the same payload fails at once, and so does
 * every payload of a contract version that has {@link #MAX_STUCK} such calls. This bounds both the
 * threads and the time that any number of broken schedules can take.
 */
final class TimedDecoder {
  static final int MAX_STUCK = 5;

  private record Call(String contractVersion, ByteBuffer payload) {}

  private final Map<Call, Thread> stuck = new ConcurrentHashMap<>();
  private final Duration timeout;

  TimedDecoder() {
    this(Duration.ofSeconds(5));
  }

  TimedDecoder(Duration timeout) {
    this.timeout = timeout;
  }

  /**
   * Like {@link WorkReader#payload}, but a timeout or an {@link Error} also causes {@code
   * CONTRACT_UNAVAILABLE}.
   */
  <P> P decode(WorkContract<P, ?> contract, String version, String format, byte[] payload) {
    Call call = new Call(contract.name() + "/" + version, ByteBuffer.wrap(payload));
    stuck.values().removeIf(thread -> !thread.isAlive());
    if (stuck.containsKey(call) || countStuck(call.contractVersion) >= MAX_STUCK) {
      throw unreadable("an earlier call of its codec has not returned", new TimeoutException());
    }
    CompletableFuture<P> result = new CompletableFuture<>();
    Thread thread =
        Threads.start(
            "schedule-payload",
            () -> {
              try {
                result.complete(WorkReader.payload(contract, version, format, payload));
              } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
              }
            });
    if (!Threads.join(thread, timeout)) {
      stuck.put(call, thread);
      TimeoutException location = new TimeoutException();
      location.setStackTrace(thread.getStackTrace());
      throw unreadable("its codec did not return within " + Arguments.format(timeout), location);
    }
    try {
      return result.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof FenceException known
          ? known
          : unreadable("its codec failed", e.getCause());
    }
  }

  private long countStuck(String contractVersion) {
    return stuck.keySet().stream()
        .filter(call -> call.contractVersion.equals(contractVersion))
        .count();
  }

  private static FenceException unreadable(String detail, @Nullable Throwable cause) {
    return new FenceException(Problem.CONTRACT_UNAVAILABLE, detail, cause);
  }
}
