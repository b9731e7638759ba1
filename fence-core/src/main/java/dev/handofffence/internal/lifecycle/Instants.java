package dev.handofffence.internal.lifecycle;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Comparisons of times, where null stands for a time that is not set. */
final class Instants {
  private Instants() {}

  static Instant latest(Instant time, @Nullable Instant other) {
    return other != null && other.isAfter(time) ? other : time;
  }

  static Instant earliest(Instant time, @Nullable Instant other) {
    return other != null && other.isBefore(time) ? other : time;
  }

  /** Whether a time is at or after a limit. No time reaches a limit that is not set. */
  static boolean reaches(Instant time, @Nullable Instant limit) {
    return limit != null && !time.isBefore(limit);
  }
}
