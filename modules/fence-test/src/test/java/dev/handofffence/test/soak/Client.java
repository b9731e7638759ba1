package dev.handofffence.test.soak;

import dev.handofffence.SendCheck;
import dev.handofffence.test.soak.Operation.Request;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/**
 * The application's HTTP client. Each request passes the send check first.
 *
 * @param maxRequests how many requests one send can make. The client repeats a request by itself if
 *     it gets no response, and reports only the fate of the last one.
 * @param isLost whether a failover has lost the record of the attempt
 */
record Client(Shop shop, int maxRequests, BooleanSupplier isLost) {

  private static final Duration SEND_TIME_LIMIT = Duration.ofSeconds(10);

  /** Returns the client with which an order is sent. */
  static Client of(Shop shop, Order order, BooleanSupplier isLost) {
    return new Client(shop, order.random.nextInt(3) == 0 ? 3 : 1, isLost);
  }

  /**
   * Sends an order.
   *
   * @param beforeWrite runs between the check and the write of each request, and returns whether
   *     the request still gets out
   */
  Operation send(Order order, Endpoint endpoint, UUID providerKey, BooleanSupplier beforeWrite)
      throws IOException {
    Instant start = shop.now();
    for (int number = 1; ; number++) {
      SendCheck check = SendCheck.current();
      check.begin();
      check.verify();
      if (number > 1) {
        order.repeatedAs = Optional.of(endpoint.safety());
      }
      Request request = new Request(endpoint, providerKey, shop.now(), isLost);
      try {
        if (!beforeWrite.getAsBoolean()) {
          throw new SocketTimeoutException();
        }
        return shop.bank.charge(order, request);
      } catch (SocketTimeoutException e) {
        // The send check reads the JVM's clocks, so it cannot see that a stall has exceeded its
        // limit.
        boolean isTooLate = shop.now().isAfter(start.plus(SEND_TIME_LIMIT));
        if (number == maxRequests || isTooLate) {
          throw e;
        }
        shop.journal.log(order, "the client repeats the request");
        shop.journal.count("requests that a client tried to repeat");
      }
    }
  }
}
