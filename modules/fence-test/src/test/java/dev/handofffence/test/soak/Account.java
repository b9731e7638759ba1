package dev.handofffence.test.soak;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The provider's ledger for one order. It knows nothing about the library's tables or rules. */
final class Account {

  /** The state of an operation. Only {@code PROCESSING} can still change. */
  enum Status {
    PROCESSING,
    PAID,
    DECLINED
  }

  /** A payment that a request has created. */
  static final class Operation {
    final String reference;
    final UUID providerKey;
    final Terms terms;
    final Duration createdAt;
    volatile Status status;

    /** Whether every request with the same key gets an error instead of the operation. */
    volatile boolean answersWithError;

    /** Whether a failover has lost, or will lose, the attempt that created the operation. */
    volatile boolean isUnrecorded;

    private Operation(
        String reference, UUID providerKey, Terms terms, Duration createdAt, Status status) {
      this.reference = reference;
      this.providerKey = providerKey;
      this.terms = terms;
      this.createdAt = createdAt;
      this.status = status;
    }

    /** Whether the operation has charged the customer or may still do so. */
    boolean isLive() {
      return status != Status.DECLINED;
    }

    Evidence<String> outcome() {
      return switch (status) {
        case PROCESSING -> Evidence.unknown();
        case PAID -> Evidence.applied(reference);
        case DECLINED -> Evidence.rejected("declined");
      };
    }

    @Override
    public String toString() {
      return reference + " " + status;
    }
  }

  private final String prefix;
  private final List<Operation> operations = new ArrayList<>();
  private int mostLiveOperations;

  Account(String prefix) {
    this.prefix = prefix;
  }

  /** Returns the earlier operation with which the provider answers a request, if any. */
  synchronized Optional<Operation> repeatedBy(UUID key, Terms terms, Duration now) {
    return operations.stream()
        .filter(earlier -> terms.deduplicates() && earlier.terms.safety() == terms.safety())
        .filter(
            earlier -> {
              Duration age = now.minus(earlier.createdAt);
              return terms.safety() == ProviderSafety.IDEMPOTENT
                  ? earlier.isLive()
                  : earlier.providerKey.equals(key)
                      && age.compareTo(earlier.terms.window()) < 0
                      && age.compareTo(terms.window()) < 0;
            })
        .reduce((older, newer) -> newer);
  }

  synchronized Operation create(UUID key, Terms terms, Duration now, Status status) {
    Operation operation = new Operation(prefix + "." + operations.size(), key, terms, now, status);
    operations.add(operation);
    mostLiveOperations = Math.max(mostLiveOperations, live().size());
    return operation;
  }

  synchronized List<Operation> operations() {
    return List.copyOf(operations);
  }

  List<Operation> live() {
    return operations().stream().filter(Operation::isLive).toList();
  }

  /** Returns the references of the operations that have charged the customer. */
  List<String> receipts() {
    return operations().stream()
        .filter(operation -> operation.status == Status.PAID)
        .map(operation -> operation.reference)
        .toList();
  }

  /** Returns the highest number of operations that have been live at the same time. */
  synchronized int mostLiveOperations() {
    return mostLiveOperations;
  }

  /**
   * Looks up an operation or, without a reference, a provider key. The answer is true of what was
   * looked up, and says nothing about other operations.
   */
  Evidence<String> lookUp(UUID key, Optional<String> reference, boolean namesOperation) {
    List<Operation> found =
        operations().stream()
            .filter(
                each -> reference.map(each.reference::equals).orElse(each.providerKey.equals(key)))
            .toList();
    for (Status status : List.of(Status.PAID, Status.PROCESSING)) {
      for (Operation operation : found) {
        if (operation.status == status) {
          return namesOperation && status == Status.PAID
              ? operation.outcome().withReference(operation.reference)
              : operation.outcome();
        }
      }
    }
    // Some providers' searches do not list declined operations.
    return found.isEmpty() || (reference.isEmpty() && !namesOperation)
        ? Evidence.notApplied()
        : Evidence.rejected("declined");
  }
}
