package dev.handofffence.testing;

import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Matches responses to requests: the nth ReadyForQuery completes the nth request. Authentication is
 * the first request.
 */
final class WireRoundTrips {

  private record Withheld(long roundTrip, WireFault fault) {}

  private final Queue<Withheld> withheld = new ConcurrentLinkedQueue<>();
  private long request = 1; // frontend thread only
  private long response; // backend thread only

  /** Withholds the response to the current request. Must be called before the request is sent. */
  void withholdResponse(WireFault fault) {
    withheld.add(new Withheld(request, fault));
  }

  void requestEnded() {
    request++;
  }

  boolean isResponseWithheld() {
    return current() != null;
  }

  /** Removes and returns the next fault that withholds the current response. */
  Optional<WireFault> takeFault() {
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
