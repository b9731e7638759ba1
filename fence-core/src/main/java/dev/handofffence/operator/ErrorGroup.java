package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * A summary of one contract's attempts that failed for the same reason, as listed in {@link
 * WorkStatistics}. Contains no exception messages.
 *
 * @param contract the contract name
 * @param code the code with which the attempts ended. Statistics are stored in fixed time
 *     intervals, each with up to 50 distinct errors per contract. Further errors share the code
 *     {@code (other)}
 * @param exceptionClass the class of the exception, if there was one
 * @param declined whether the executor reported a rejection or a permanent failure, as opposed to a
 *     retryable or ambiguous error
 * @param attempts the number of attempts in the period that the statistics cover
 * @param firstAt when the error first occurred. If the error has kept recurring at least every 15
 *     minutes, this time can be earlier than the period that the statistics cover
 * @param lastAt the last occurrence
 * @param latestWorkId the ID of a recently affected job. Unless that job has been removed, {@link
 *     WorkOperator#errors} returns its exceptions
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
