package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The failed attempts of a contract with the same cause. Contains no exception messages.
 *
 * @param contract the contract name
 * @param code the exit code; {@code (other)} combines the causes beyond 50 per contract and time
 *     bucket
 * @param exceptionClass the class of the exception, if there was one
 * @param declined whether the executor reported a rejection or a permanent failure, as opposed to a
 *     retryable or ambiguous error
 * @param attempts the number of attempts in the period
 * @param firstAt the first occurrence; it can precede the period if the cause has kept recurring
 *     with no gap of 15 minutes
 * @param lastAt the last occurrence
 * @param latestWorkId a recently affected job, for {@link WorkOperator#errors}; it may have been
 *     removed
 */
public record ErrorGroup(
    String contract,
    String code,
    Optional<String> exceptionClass,
    boolean declined,
    long attempts,
    Instant firstAt,
    Instant lastAt,
    UUID latestWorkId) {}
