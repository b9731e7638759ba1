package dev.handofffence.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The network faults that a test has registered with a {@link WireProxy}. */
final class WireFaults implements AutoCloseable {

  /** The faults that no connection has reached yet, oldest first. */
  private final List<WireFault> waiting = new ArrayList<>();

  private final List<WireFault> all = new ArrayList<>();

  synchronized WireFault register(WirePoint point) {
    WireFault fault = new WireFault(point);
    waiting.add(fault);
    all.add(fault);
    return fault;
  }

  /**
   * Removes and returns the oldest waiting fault that matches the SQL statement and {@code side}.
   * The side says whether the fault occurs before or after the server executes the statement.
   */
  synchronized Optional<WireFault> poll(WirePoint.Side side, String statement) {
    Optional<WireFault> first =
        waiting.stream().filter(fault -> fault.point().matches(side, statement)).findFirst();
    first.ifPresent(waiting::remove);
    return first;
  }

  /** Resets every connection that is or will be blocked at a fault. */
  @Override
  public synchronized void close() {
    all.forEach(WireFault::cut);
  }
}
