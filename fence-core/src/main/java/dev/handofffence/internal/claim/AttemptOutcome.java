package dev.handofffence.internal.claim;

import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.jobs.StoredFact;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.Exit;
import dev.handofffence.internal.store.Claim;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The outcome that a worker reports for a claim.
 *
 * @param code the code to record in the history. A success has none unless something is wrong with
 *     it, such as a missing result.
 * @param result the encoded result of a success, or null
 * @param delay how long to delay the job after a snoozed or throttled attempt. For a pending exit,
 *     how long to wait for the provider's outcome.
 * @param reference the provider's ID of the operation, if the attempt has named one
 * @param found what the lookup before a resend has found, if that has stopped the attempt
 */
@SuppressWarnings("ArrayRecordComponent") // The array is never modified or compared.
public record AttemptOutcome(
    ClaimedWork work,
    Exit exit,
    @Nullable String code,
    byte @Nullable [] result,
    @Nullable Duration delay,
    @Nullable String reference,
    Cause.Found found) {

  public Claim claim() {
    return work.claim();
  }

  JobKey job() {
    Stream<String> ofLookup =
        found.operations().stream().flatMap(it -> Stream.ofNullable(it.reference()));
    return JobKey.of(claim().scopeKey(), claim().workId())
        .naming(Stream.concat(Stream.ofNullable(reference), ofLookup).toList());
  }

  Cause.Ended toCause(boolean isOfActiveEpoch) {
    return new Cause.Ended(
        claim().workId(),
        claim().leaseGeneration(),
        claim().leaseOwner(),
        isOfActiveEpoch,
        work.declaration(),
        exit,
        code,
        result,
        delay,
        reference,
        StoredFact.meansStopped(code),
        StoredFact.meansRepeat(code),
        found);
  }

  /** Omits application data. */
  @Override
  public String toString() {
    return "AttemptOutcome[" + claim() + ", " + exit + "]";
  }
}
