package dev.handofffence.operator;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * One Work as an operator sees it, without its payload. Times are the database's.
 *
 * @param workId its id, which is also the key that the provider gets
 * @param scope the tenant
 * @param key the idempotency key that it was accepted with
 * @param contractName what kind of Work it is
 * @param contractVersion in which version
 * @param providerSafety what may be done about an unknown outcome
 * @param resultFormat in which format results are stored: {@code text}, {@code json}, {@code
 *     bytes}, {@code none}, or that of a codec of the application
 * @param state where it stands
 * @param suspendReason why it is suspended, if it is
 * @param code what the last attempt that did not succeed has said, or why the Work ended
 * @param revision grows with every change; zero after a success, which nothing changes any more
 * @param attempt attempts that count; zero before the first
 * @param maxAttempts how many the retry policy allows
 * @param ambiguous whether an effect may have happened that no evidence has settled
 * @param enqueuedAt when it was accepted
 * @param changedAt since when it has been in this state, or when its last attempt ended
 * @param dueAt when the next attempt is due; present while the Work is ready or leased
 * @param leaseExpiresAt present while an attempt owns the Work
 * @param deadline when its effect is no longer permitted, if it has such an end
 * @param cancelRequestedAt when its cancellation was requested, if it was
 */
public record WorkView(
    UUID workId,
    String scope,
    String key,
    String contractName,
    String contractVersion,
    ProviderSafety providerSafety,
    String resultFormat,
    WorkState state,
    Optional<SuspendReason> suspendReason,
    Optional<String> code,
    long revision,
    int attempt,
    int maxAttempts,
    boolean ambiguous,
    Instant enqueuedAt,
    Instant changedAt,
    Optional<Instant> dueAt,
    Optional<Instant> leaseExpiresAt,
    Optional<Instant> deadline,
    Optional<Instant> cancelRequestedAt) {

  /** Returns a text without scope and key, which may name a customer. */
  @Override
  public String toString() {
    return "WorkView["
        + workId
        + " "
        + contractName
        + " "
        + state
        + suspendReason.map(reason -> " " + reason).orElse("")
        + code.map(text -> " " + text).orElse("")
        + "]";
  }
}
