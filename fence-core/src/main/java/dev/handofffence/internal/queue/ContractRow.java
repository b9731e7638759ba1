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

/** The {@code durable.contract} row for a request: its contract with the effective retry policy. */
final class ContractRow {

  private static final long NONE = -1;

  private final WorkContract<?, ?> contract;
  private final Optional<RetryPolicy> retryOverride;
  private final long key;

  ContractRow(WorkContract<?, ?> contract, Optional<RetryPolicy> retryOverride) {
    this.contract = contract;
    this.retryOverride = retryOverride;
    this.key = digest();
  }

  /** A cheap identity check. May return false for an equivalent contract. */
  boolean isReusableFor(WorkContract<?, ?> other, Optional<RetryPolicy> otherOverride) {
    return contract == other && retryOverride.isEmpty() && otherOverride.isEmpty();
  }

  /**
   * Returns a digest of all other columns, so that each combination of settings has its own row.
   */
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
    return retryOverride.orElse(contract.retryPolicy());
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

  @Nullable Duration idempotencyWindow() {
    return contract.idempotencyWindow().orElse(null);
  }

  /** Returns the retry budget, or null if unlimited. */
  @Nullable Duration maxAge() {
    return retry().maxAge().orElse(null);
  }

  List<Duration> attemptOffsets() {
    return retry().offsets();
  }

  /** The digest is persisted, so its field order and encoding must never change. */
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
            .micros(contract.idempotencyWindow().orElse(Duration.ZERO))
            .number(Double.doubleToLongBits(retry().jitter()))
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
