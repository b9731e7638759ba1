package dev.handofffence.test.soak;

import dev.handofffence.test.soak.Operation.Request;
import dev.handofffence.test.soak.Operation.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The providers' records of one order. They survive a failover, and know nothing about the
 * library's tables or rules.
 */
final class Records {

  private final String prefix;
  private final List<Operation> operations = new ArrayList<>();
  private boolean wasChargedTwice;

  Records(String prefix) {
    this.prefix = prefix;
  }

  /** Returns the earlier operation with which the provider answers a request, if any. */
  synchronized Optional<Operation> repeatedBy(Request request) {
    return operations.stream().filter(each -> each.isRepeatedBy(request)).reduce((a, b) -> b);
  }

  synchronized Operation create(Request request, Instant now, Duration lag, Status status) {
    Operation operation =
        new Operation(prefix + "." + operations.size(), request, now, lag, status);
    operations.add(operation);
    wasChargedTwice |= live().size() > 1;
    return operation;
  }

  /** Returns all operations, oldest first. */
  synchronized List<Operation> all() {
    return List.copyOf(operations);
  }

  List<Operation> live() {
    return all().stream().filter(Operation::isLive).toList();
  }

  List<Operation> with(Status status) {
    return all().stream().filter(operation -> operation.status == status).toList();
  }

  boolean has(Status status) {
    return !with(status).isEmpty();
  }

  /** Returns whether two operations have ever been live at the same time. */
  synchronized boolean wasChargedTwice() {
    return wasChargedTwice;
  }

  /** Returns what a search for a provider key finds at one endpoint, oldest first. */
  List<Operation> search(Endpoint endpoint, UUID providerKey, Instant now) {
    return all().stream()
        .filter(each -> each.request.endpoint().sharesRecordsWith(endpoint))
        .filter(each -> each.request.providerKey().equals(providerKey))
        .filter(each -> !each.visibleAt.isAfter(now))
        .toList();
  }
}
