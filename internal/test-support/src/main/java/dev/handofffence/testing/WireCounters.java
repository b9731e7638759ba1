package dev.handofffence.testing;

import org.jspecify.annotations.Nullable;

/** Message counters that also increment their parent. */
final class WireCounters {

  private final @Nullable WireCounters parent;
  private WireCount count = WireCount.NONE;

  WireCounters(@Nullable WireCounters parent) {
    this.parent = parent;
  }

  synchronized void add(WireCount increment) {
    count = count.plus(increment);
    if (parent != null) {
      parent.add(increment);
    }
  }

  synchronized WireCount get() {
    return count;
  }
}
