package dev.handofffence.internal.schedule;

import dev.handofffence.internal.schedule.StoredPayload.Call;
import dev.handofffence.internal.thread.Threads;
import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;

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

  private final Map<Call, Thread> stuck = new ConcurrentHashMap<>();
  private final Duration timeout;

  TimedDecoder() {
    this(Duration.ofSeconds(5));
  }

  TimedDecoder(Duration timeout) {
    this.timeout = timeout;
  }

  /**
   * Decodes payloads in order on one thread. Afterward, at least the first one {@linkplain
   * StoredPayload#isDone is done}.
   *
   * @param budget the time after which no further payload is started
   */
  void decode(List<? extends StoredPayload<?>> payloads, Duration budget) {
    stuck.values().removeIf(thread -> !thread.isAlive());
    for (StoredPayload<?> payload : payloads) {
      Call call = payload.call();
      if (stuck.containsKey(call) || countStuck(call.contractVersion()) >= MAX_STUCK) {
        payload.fail("an earlier call of its codec has not returned", new TimeoutException());
      }
    }
    List<? extends StoredPayload<?>> open =
        payloads.stream().filter(payload -> !payload.isDone()).toList();
    if (open.isEmpty()) {
      return;
    }
    Thread thread = Threads.start("schedule-payload", () -> decodeInOrder(open, budget));
    if (!Threads.join(thread, timeout.plus(budget))) {
      open.stream()
          .filter(payload -> !payload.isDone())
          .findFirst()
          .ifPresent(payload -> abandon(payload, thread));
    }
  }

  private static void decodeInOrder(List<? extends StoredPayload<?>> payloads, Duration budget) {
    long startedAt = System.nanoTime();
    for (StoredPayload<?> payload : payloads) {
      payload.decode();
      if (System.nanoTime() - startedAt >= budget.toNanos()) {
        return;
      }
    }
  }

  private void abandon(StoredPayload<?> payload, Thread thread) {
    stuck.put(payload.call(), thread);
    TimeoutException location = new TimeoutException();
    location.setStackTrace(thread.getStackTrace());
    payload.fail("its codec did not return within " + Arguments.format(timeout), location);
  }

  private long countStuck(String contractVersion) {
    return stuck.keySet().stream()
        .filter(call -> call.contractVersion().equals(contractVersion))
        .count();
  }
}
