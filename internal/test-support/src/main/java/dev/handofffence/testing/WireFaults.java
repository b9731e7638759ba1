package dev.handofffence.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The pending and triggered faults of a proxy. */
final class WireFaults implements AutoCloseable {

  private final List<WireFault> armed = new ArrayList<>();
  private final List<WireFault> all = new ArrayList<>();

  synchronized WireFault arm(WirePoint point) {
    WireFault fault = new WireFault(point);
    armed.add(fault);
    all.add(fault);
    return fault;
  }

  /** Removes and returns the oldest pending fault for this point. */
  synchronized Optional<WireFault> take(WirePoint.Side side, String statement) {
    Optional<WireFault> first =
        armed.stream().filter(fault -> fault.point().matches(side, statement)).findFirst();
    first.ifPresent(armed::remove);
    return first;
  }

  /** Resets every connection that is or will be blocked at a fault. */
  @Override
  public synchronized void close() {
    all.forEach(WireFault::cut);
  }
}
