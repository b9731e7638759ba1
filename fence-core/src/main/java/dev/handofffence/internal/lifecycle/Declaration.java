package dev.handofffence.internal.lifecycle;

import dev.handofffence.ProviderSafety;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the sender of a request declared about repeating it (protocol section 5).
 *
 * @param windowStart the earliest time at which the request can have been sent; null unless the
 *     request is keyed
 * @param windowEnd when the provider may forget the request's key; null unless the request is keyed
 */
public record Declaration(
    ProviderSafety safety, @Nullable Instant windowStart, @Nullable Instant windowEnd) {

  /** Creates the declaration of a request that is sent at or after {@code start}. */
  public static Declaration of(ProviderSafety safety, @Nullable Duration window, Instant start) {
    return window == null
        ? new Declaration(safety, null, null)
        : new Declaration(safety, start, start.plus(window));
  }

  /** Returns the same declaration for a request that is sent at another time. */
  Declaration startingAt(Instant start) {
    return of(safety, window(), start);
  }

  @Nullable Duration window() {
    return windowStart == null ? null : Duration.between(windowStart, windowEnd);
  }

  boolean allowsRepeats() {
    return safety == ProviderSafety.IDEMPOTENT || safety == ProviderSafety.PROVIDER_KEYED;
  }

  /**
   * Returns the time before which an attempt with this declaration must start in order to repeat an
   * earlier request. The result is {@link Instant#MIN} if the two rely on different kinds of
   * safety, and {@link Instant#MAX} if there is no limit.
   *
   * @param timeout the maximum duration of the attempt, which must fit into both windows
   */
  Instant repeatUntil(Declaration earlier, Duration timeout) {
    Duration window = window();
    if (safety != earlier.safety) {
      return Instant.MIN;
    } else if (window == null || earlier.windowStart == null || earlier.windowEnd == null) {
      return Instant.MAX;
    }
    return Instants.earliest(earlier.windowEnd, earlier.windowStart.plus(window)).minus(timeout);
  }

  /** Whether the provider still knew the key of an earlier request when this one was sent. */
  boolean sharesKeyWith(Declaration earlier) {
    return safety == ProviderSafety.PROVIDER_KEYED
        && Objects.requireNonNullElse(windowStart, Instant.MIN)
            .isBefore(repeatUntil(earlier, Duration.ZERO));
  }
}
