package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The failed attempts of a contract with the same cause. Contains no exception messages.
 *
 * @param contract the contract name
 * @param code the code of the attempts. Up to 50 causes are stored per contract and time bucket;
 *     the rest share the code {@code (other)}
 * @param exceptionClass the class of the exception, if there was one
 * @param declined whether the executor reported a rejection or a permanent failure, as opposed to a
 *     retryable or ambiguous error
 * @param attempts the number of attempts in the period
 * @param firstAt the first occurrence. It can precede the period if the cause has recurred at least
 *     every 15 minutes since then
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
