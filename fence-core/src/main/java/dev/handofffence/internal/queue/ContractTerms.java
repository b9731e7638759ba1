package dev.handofffence.internal.queue;

import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.store.CanonicalDigest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The row of {@code durable.contract} that a request is accepted with: its contract, and its own
 * retry policy where it has one.
 */
final class ContractTerms {

  private static final long NONE = -1;

  private final WorkContract<?, ?> contract;
  private final Optional<RetryPolicy> own;
  private final long key;

  ContractTerms(WorkContract<?, ?> contract, Optional<RetryPolicy> own) {
    this.contract = contract;
    this.own = own;
    this.key = digest();
  }

  /** Whether a request has these terms; false when that would take longer to find out. */
  boolean areThoseOf(WorkContract<?, ?> other, Optional<RetryPolicy> othersOwn) {
    return contract == other && own.isEmpty() && othersOwn.isEmpty();
  }

  /** Returns the digest of all other columns, so that another policy is another row. */
  long key() {
    return key;
  }

  String name() {
    return contract.name();
  }

  String version() {
    return String.valueOf(contract.version());
  }

  String payloadFormat() {
    return contract.payloadCodec().format();
  }

  String resultFormat() {
    return contract.resultCodec().format();
  }

  String providerSafety() {
    return contract.providerSafety().name().toLowerCase(Locale.ROOT);
  }

  int maxAttempts() {
    return retry().maxAttempts();
  }

  RetryPolicy retry() {
    return own.orElse(contract.retryPolicy());
  }

  Duration lease() {
    return contract.leaseDuration();
  }

  Duration timeout() {
    return contract.timeout();
  }

  boolean notifiesOnCompletion() {
    return contract.notifiesOnCompletion();
  }

  /** Returns how long after acceptance attempts may begin; null for ever. */
  @Nullable Duration maxAge() {
    return retry().maxAge().orElse(null);
  }

  /** Returns the times of the attempt plan; empty when the delays decide. */
  List<Duration> attemptOffsets() {
    return retry().offsets();
  }

  /** Stored for good: the order and the encoding never change. */
  private long digest() {
    Duration maxAge = maxAge();
    CanonicalDigest digest =
        new CanonicalDigest("handoff-fence-contract-1")
            .text(name())
            .text(version())
            .text(payloadFormat())
            .text(resultFormat())
            .text(providerSafety())
            .number(maxAttempts())
            .micros(retry().initialDelay())
            .micros(retry().maxDelay())
            .micros(lease())
            .micros(timeout())
            .number(notifiesOnCompletion() ? 1 : 0);
    if (maxAge == null) {
      digest.number(NONE);
    } else {
      digest.micros(maxAge);
    }
    attemptOffsets().forEach(digest::micros);
    return ByteBuffer.wrap(digest.sum()).getLong();
  }
}
