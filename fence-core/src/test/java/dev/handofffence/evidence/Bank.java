package dev.handofffence.evidence;

import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * A simulated payment provider. Its ledger is kept in memory, so it survives a failover and does
 * not depend on anything that the library records.
 */
final class Bank {

  /** What the bank does with a request. */
  enum Reply {
    PAY,
    /** Charges the customer, but the response is lost. */
    PAY_THEN_TIME_OUT,
    /** The request is lost. */
    TIME_OUT,
    /** Refuses the request without creating an operation. */
    UNAVAILABLE,
    DECLINE,
    /** Creates an operation whose outcome is decided later. */
    ACCEPT
  }

  enum Status {
    PROCESSING,
    PAID,
    DECLINED
  }

  /** An entry in the ledger. */
  static final class Operation {
    final String reference = "op_" + UUID.randomUUID();
    final String order;
    final UUID providerKey;
    private final Duration createdAt;
    volatile Status status;

    private Operation(String order, UUID providerKey, Duration createdAt, Status status) {
      this.order = order;
      this.providerKey = providerKey;
      this.createdAt = createdAt;
      this.status = status;
    }

    Operation pay() {
      status = Status.PAID;
      return this;
    }

    Operation decline() {
      status = Status.DECLINED;
      return this;
    }
  }

  static final class UnavailableException extends Exception {
    private static final long serialVersionUID = 1L;
  }

  static final class DeclinedException extends Exception {
    private static final long serialVersionUID = 1L;

    final String reference;

    DeclinedException(String reference) {
      this.reference = reference;
    }
  }

  private final List<Operation> ledger = new ArrayList<>();
  private final List<String> requests = new ArrayList<>();
  private final Map<String, Deque<Reply>> replies = new HashMap<>();
  private Duration now = Duration.ZERO;

  /** Runs after a request has reached an operation, before the bank responds. */
  volatile Consumer<Operation> beforeResponse = operation -> {};

  /** Sets the replies to the next requests for an order. Further requests are paid. */
  synchronized void reply(String order, Reply... next) {
    replies.put(order, new ArrayDeque<>(List.of(next)));
  }

  synchronized void advance(Duration duration) {
    now = now.plus(duration);
  }

  /** Handles a request. A provider key is remembered for {@code keyLifetime}, which may be zero. */
  synchronized Operation send(String order, UUID providerKey, Duration keyLifetime)
      throws UnavailableException, DeclinedException, SocketTimeoutException {
    requests.add(order);
    Deque<Reply> script = replies.getOrDefault(order, new ArrayDeque<>());
    Reply reply = script.isEmpty() ? Reply.PAY : script.remove();
    if (reply == Reply.UNAVAILABLE) {
      throw new UnavailableException();
    }
    if (reply == Reply.TIME_OUT) {
      throw new SocketTimeoutException();
    }
    Status status =
        switch (reply) {
          case DECLINE -> Status.DECLINED;
          case ACCEPT -> Status.PROCESSING;
          default -> Status.PAID;
        };
    Operation operation =
        search(providerKey).stream()
            .filter(each -> now.minus(each.createdAt).compareTo(keyLifetime) < 0)
            .findFirst()
            .orElseGet(() -> create(order, providerKey, status));
    beforeResponse.accept(operation);
    if (reply == Reply.PAY_THEN_TIME_OUT) {
      throw new SocketTimeoutException();
    }
    if (operation.status == Status.DECLINED) {
      throw new DeclinedException(operation.reference);
    }
    return operation;
  }

  /** Adds an operation for a request that was delayed in transit or sent by someone else. */
  synchronized Operation create(String order, UUID providerKey, Status status) {
    Operation operation = new Operation(order, providerKey, now, status);
    ledger.add(operation);
    return operation;
  }

  synchronized List<Operation> search(UUID providerKey) {
    return ledger.stream().filter(each -> each.providerKey.equals(providerKey)).toList();
  }

  /** Returns the operations of an order, oldest first. */
  synchronized List<Operation> operations(String order) {
    return ledger.stream().filter(each -> each.order.equals(order)).toList();
  }

  Operation first(String order) {
    return operations(order).get(0);
  }

  long charges(String order) {
    return operations(order).stream().filter(each -> each.status == Status.PAID).count();
  }

  /** Counts the requests for an order, including those that were lost or deduplicated. */
  synchronized int requests(String order) {
    return Collections.frequency(requests, order);
  }
}
