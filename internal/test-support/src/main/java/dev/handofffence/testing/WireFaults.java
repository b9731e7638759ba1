package dev.handofffence.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The network faults that a test has registered with a {@link WireProxy}. */
final class WireFaults implements AutoCloseable {

  /** The faults that no connection has reached yet, oldest first. */
  private final List<WireFault> waiting = new ArrayList<>();

  private final List<WireFault> all = new ArrayList<>();

  /** The late requests that no client has sent yet, oldest first. */
  private final List<LateRequest> unsent = new ArrayList<>();

  private final List<LateRequest> allLate = new ArrayList<>();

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

  synchronized LateRequest delay(Predicate<String> statement) {
    LateRequest late = new LateRequest(statement);
    unsent.add(late);
    allLate.add(late);
    return late;
  }

  synchronized boolean expectsLateRequest() {
    return !unsent.isEmpty();
  }

  /** Removes and returns the oldest late request that matches one of the statements. */
  synchronized Optional<LateRequest> pollLate(List<String> statements) {
    Optional<LateRequest> first =
        unsent.stream().filter(late -> statements.stream().anyMatch(late::matches)).findFirst();
    first.ifPresent(unsent::remove);
    return first;
  }

  /** Resets every connection that is or will be blocked at a fault. */
  @Override
  public synchronized void close() {
    all.forEach(WireFault::cut);
    allLate.forEach(late -> late.end(false));
  }
}
