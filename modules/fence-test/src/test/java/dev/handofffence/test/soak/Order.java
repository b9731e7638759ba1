package dev.handofffence.test.soak;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.test.FakeProvider;
import java.time.Duration;
import java.util.EnumSet;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * An order that the soak test charges, with the faults to inject and the events observed so far.
 * Each order has its own fake provider. Duplicate charges are therefore counted even if they come
 * from different jobs or use different provider keys.
 */
final class Order {

  /** The simulated result of one provider call. */
  enum Response {
    OK,
    UNREACHABLE,
    LOST_REQUEST,
    LOST_RESPONSE,
    /**
     * The provider makes the charge but returns an error. If the provider deduplicates requests,
     * later calls with the same provider key get the same error.
     */
    STORED_ERROR,
    DECLINED,
    PENDING
  }

  /**
   * What happens to an attempt for this order on a {@link StalledWorker}, which simulates a worker
   * that stops responding.
   */
  enum Stall {
    /** The attempt blocks before its handoff. */
    BEFORE_HANDOFF,
    /** The attempt throws between the handoff and the provider call, and then blocks. */
    CRASH_BEFORE_SEND,
    /** The attempt throws after the provider call, and then blocks. */
    CRASH_AFTER_SEND,
    /** The attempt calls the provider, and blocks before it reports the outcome. */
    SLOW_RESPONSE
  }

  final String key;
  final ProviderSafety safety;

  /** The job's start time on the simulated clock, {@link Shop#now}. */
  final Duration startTime;

  final FakeProvider<String> provider;

  /**
   * The responses to the next provider calls. Once this queue is empty, no more faults are injected
   * into the calls.
   */
  final Queue<Response> responses = new ConcurrentLinkedQueue<>();

  /**
   * The exceptions to the usual guarantees that apply to this order because a failover lost
   * commits.
   */
  final Set<KnownLimit> limits = EnumSet.noneOf(KnownLimit.class);

  volatile Stall stall = Stall.SLOW_RESPONSE;

  /** Whether the handoff callback currently denies the charge. */
  volatile boolean denied;

  volatile boolean attempted;
  volatile boolean handedOff;

  /** Whether an attempt or a webhook has reported a successful charge to the library. */
  volatile boolean successReported;

  /** The simulated time of the first charge. */
  volatile Duration chargedAt = Duration.ZERO;

  boolean survivedAsynchronousFailover;
  boolean enqueuedInReplayPeriod;
  boolean retried;
  boolean hasConflict;

  /** The number of duplicate charges that the test tolerates because of {@link #limits}. */
  int allowedExtraCharges;

  /**
   * The number of charges at the time when the application canceled the job. Empty if the job was
   * not canceled.
   */
  OptionalInt chargesAtCancellation = OptionalInt.empty();

  Order(String key, ProviderSafety safety, Duration startTime) {
    this.key = key;
    this.safety = safety;
    this.startTime = startTime;
    Supplier<String> receipt = this::receipt;
    this.provider =
        safety == ProviderSafety.PROVIDER_KEYED
            ? FakeProvider.returning(receipt)
            : FakeProvider.unkeyed(receipt);
  }

  WorkContract<String, String> contract() {
    return Charge.contract(safety);
  }

  int charges() {
    return provider.effects().size();
  }

  String receipt() {
    return "receipt-" + key;
  }

  /** Looks up a provider key in the provider's ledger, as a reconciler or an operator would. */
  Evidence<String> lookUp(UUID providerKey) {
    return provider.effects().contains(providerKey)
        ? Evidence.applied(receipt())
        : Evidence.notApplied();
  }
}
