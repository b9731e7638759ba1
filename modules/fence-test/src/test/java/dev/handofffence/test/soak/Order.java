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

/** One business operation. Its ledger counts every charge, whatever job or key caused it. */
final class Order {

  /** What happens to a call of the provider. */
  enum Response {
    OK,
    UNREACHABLE,
    LOST_REQUEST,
    LOST_RESPONSE,
    STORED_ERROR,
    DECLINED,
    PENDING
  }

  /** The point at which a worker stops until its lease has expired. */
  enum Stall {
    BEFORE_HANDOFF,
    CRASH_BEFORE_SEND,
    CRASH_AFTER_SEND,
    SLOW_RESPONSE
  }

  final String key;
  final ProviderSafety safety;
  final Duration startTime;
  final FakeProvider<String> provider;

  /** The responses to the next calls. Later calls succeed. */
  final Queue<Response> responses = new ConcurrentLinkedQueue<>();

  /** The documented limits that apply because commits of this order were lost. */
  final Set<KnownLimit> limits = EnumSet.noneOf(KnownLimit.class);

  volatile Stall stall = Stall.SLOW_RESPONSE;
  volatile boolean denied;
  volatile boolean attempted;
  volatile boolean handedOff;

  /** Whether an attempt or a webhook has reported the receipt. */
  volatile boolean confirmed;

  volatile Duration chargedAt = Duration.ZERO;

  boolean survivedAsynchronousFailover;
  boolean enqueuedInReplayPeriod;
  boolean retried;
  boolean hasConflict;
  int excusedCharges;

  /** The number of charges when the application canceled the job, if it did. */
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

  /** Looks up a provider key in the ledger, as a reconciler or an operator would. */
  Evidence<String> lookUp(UUID providerKey) {
    return provider.effects().contains(providerKey)
        ? Evidence.applied(receipt())
        : Evidence.notApplied();
  }
}
