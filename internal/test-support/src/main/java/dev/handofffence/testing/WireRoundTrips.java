package dev.handofffence.testing;

import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Matches responses to requests on one {@link WireProxy} connection, so that a {@link WireFault}
 * can withhold the response to a specific request.
 *
 * <p>PostgreSQL responds to requests in order and ends each response with a ReadyForQuery message.
 * This class therefore counts requests and responses, and matches those that have the same number.
 * Authentication is round trip 0.
 */
final class WireRoundTrips {

  private record Withheld(long roundTrip, WireFault fault) {}

  private final Queue<Withheld> withheld = new ConcurrentLinkedQueue<>();

  /** The number of the current request. Only the thread that reads from the client changes it. */
  private final AtomicLong request = new AtomicLong(1);

  /** The number of the current response. Only the thread that reads from the server uses it. */
  private long response;

  /** Withholds the response to the current request. Must be called before the request is sent. */
  void withholdResponse(WireFault fault) {
    withheld.add(new Withheld(request.get(), fault));
  }

  void requestEnded() {
    request.incrementAndGet();
  }

  boolean isResponseToCurrentRequest() {
    return response == request.get();
  }

  boolean isResponseWithheld() {
    return current() != null;
  }

  /** Removes and returns the next fault that withholds the current response. */
  Optional<WireFault> pollFault() {
    Optional<WireFault> fault = Optional.ofNullable(current()).map(Withheld::fault);
    if (fault.isPresent()) {
      withheld.remove();
    }
    return fault;
  }

  void responseEnded() {
    response++;
  }

  private @Nullable Withheld current() {
    Withheld next = withheld.peek();
    return next != null && next.roundTrip == response ? next : null;
  }
}
