package dev.handofffence.test.soak;

import dev.handofffence.ProviderSafety;
import dev.handofffence.test.soak.Operation.Request;
import dev.handofffence.test.soak.Operation.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/** The providers' API. It loses requests and responses, but never says anything untrue. */
record Bank(Shop shop) {

  /** How long a search misses an unanswered request. The last lag exceeds the declared delay. */
  private static final List<Duration> SEARCH_LAGS =
      List.of(Duration.ZERO, Reconciler.DELAY.minusMinutes(1), Duration.ofHours(30));

  /** What happens to a request. */
  private enum Fate {
    REFUSED,
    REQUEST_LOST,
    RESPONSE_LOST,
    /** Later requests with the same provider key get the same error. */
    ERROR_STORED,
    ANSWERED
  }

  private static final List<Fate> FATES =
      List.of(
          Fate.REFUSED,
          Fate.REQUEST_LOST,
          Fate.RESPONSE_LOST,
          Fate.RESPONSE_LOST,
          Fate.ERROR_STORED,
          Fate.ANSWERED,
          Fate.ANSWERED,
          Fate.ANSWERED,
          Fate.ANSWERED);

  private static final List<Status> STATUSES =
      List.of(Status.PAID, Status.PAID, Status.PROCESSING, Status.DECLINED);

  /**
   * Handles one request, and returns its operation.
   *
   * @throws ConnectException if this request had no effect
   * @throws SocketTimeoutException if the request or its response was lost
   */
  Operation charge(Order order, Request request) throws IOException {
    shop.repeats.checkRequest(order);
    if (isBacklogged(order, request)) {
      throw backlog(order, request);
    }
    Fate fate = shop.hasFaults ? Shop.pick(FATES, order.random) : Fate.ANSWERED;
    shop.journal.log(order, "request to " + request.endpoint() + ": " + fate);
    shop.journal.count("requests");

    if (fate == Fate.REFUSED) {
      throw new ConnectException();
    } else if (fate == Fate.REQUEST_LOST) {
      shop.repeats.noteUnanswered(order);
      throw new SocketTimeoutException();
    }
    Operation operation =
        order.records.repeatedBy(request).orElseGet(() -> create(order, request, fate));
    if (order.random.nextInt(8) == 0) {
      shop.webhooks.deliverNow(order, operation);
    }
    if (fate == Fate.RESPONSE_LOST || (operation.answersWithError && shop.hasFaults)) {
      shop.repeats.noteUnanswered(order, operation);
      throw new SocketTimeoutException();
    }
    return operation;
  }

  /** The other faults rarely combine to a second charge, which the oracle needs to see. */
  private boolean isBacklogged(Order order, Request request) {
    return shop.hasFaults
        && request.endpoint().safety() == ProviderSafety.RECONCILE_BEFORE_RETRY
        && order.random.nextInt(order.attempts.get() == 1 ? 6 : 3) == 0;
  }

  /** Pays without a response or a webhook, and hides the payment for longer than declared. */
  private SocketTimeoutException backlog(Order order, Request request) {
    Operation operation =
        order.records.create(request, shop.now(), Collections.max(SEARCH_LAGS), Status.PAID);
    shop.journal.log(order, "request to " + request.endpoint() + ": backlogged as " + operation);
    shop.journal.count("requests");
    shop.repeats.noteUnanswered(order, operation);
    return new SocketTimeoutException();
  }

  private Operation create(Order order, Request request, Fate fate) {
    Duration lag = fate == Fate.ANSWERED ? Duration.ZERO : Shop.pick(SEARCH_LAGS, order.random);
    Status status = shop.hasFaults ? Shop.pick(STATUSES, order.random) : Status.PAID;
    Operation operation = order.records.create(request, shop.now(), lag, status);
    operation.answersWithError = fate == Fate.ERROR_STORED;
    announce(order, operation);
    return operation;
  }

  /** Decides some operations that are processing, and reverses a few payments. */
  void progress(Order order) {
    for (Operation operation : order.records.live()) {
      if (operation.status == Status.PROCESSING) {
        if (!shop.hasFaults || order.random.nextInt(4) == 0) {
          operation.status = order.random.nextInt(3) > 0 ? Status.PAID : Status.DECLINED;
          announce(order, operation);
        }
      } else if (shop.hasFaults && order.random.nextInt(isRecent(operation) ? 8 : 60) == 0) {
        operation.status = Status.REVERSED;
        shop.journal.count("reversals");
        announce(order, operation);
      }
    }
  }

  /** An early reversal races with the other reports about its operation. */
  private boolean isRecent(Operation operation) {
    return operation.createdAt.isAfter(shop.now().minus(Duration.ofMinutes(1)));
  }

  private void announce(Order order, Operation operation) {
    shop.journal.log(order, "the provider has " + operation);
    shop.webhooks.emit(order, operation);
  }
}
