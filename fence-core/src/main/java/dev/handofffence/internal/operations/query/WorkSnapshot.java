package dev.handofffence.internal.operations.query;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The implementation of {@link WorkView}. An application may return it as JSON, which reveals every
 * component, so none may hold a job's content.
 */
record WorkSnapshot(
    UUID workId,
    UUID providerKey,
    String scope,
    String key,
    boolean isPurged,
    boolean hasDescription,
    String contract,
    int contractVersion,
    ProviderSafety providerSafety,
    String resultFormat,
    WorkState state,
    DisplayStatus status,
    boolean needsAttention,
    Optional<Instant> nextLookupAt,
    Optional<LookupView> lastLookup,
    boolean isDue,
    Optional<String> orderingKey,
    Optional<String> blockedBy,
    Optional<SuspendReason> suspendReason,
    Optional<String> awaitedWorker,
    Effect effect,
    Optional<String> code,
    Optional<String> attemptCode,
    long revision,
    int attempt,
    int lastAttempt,
    int maxAttempts,
    boolean isAmbiguous,
    boolean isRejected,
    boolean isReversed,
    Instant enqueuedAt,
    Instant changedAt,
    Optional<Instant> dueAt,
    Optional<Instant> notBefore,
    Optional<Instant> repeatUntil,
    Optional<Instant> leaseExpiresAt,
    Optional<Instant> deadline,
    Optional<Instant> cancelRequestedAt,
    boolean hasFailingCall)
    implements WorkView {

  /** Describes the job without its scope and key, which may identify a customer. */
  @Override
  public String toString() {
    return "WorkView["
        + workId
        + " "
        + contract
        + " "
        + state
        + suspendReason.map(reason -> " " + reason).orElse("")
        + (suspendReason.isPresent() ? attemptCode : code).map(text -> " " + text).orElse("")
        + "]";
  }
}
