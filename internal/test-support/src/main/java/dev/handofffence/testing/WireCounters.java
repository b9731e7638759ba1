package dev.handofffence.testing;

import org.jspecify.annotations.Nullable;

/**
 * Counts the PostgreSQL protocol messages that pass through a {@link WireProxy}. Each connection
 * has its own instance, which also adds its counts to a parent instance. The parent holds the total
 * for the proxy.
 */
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
