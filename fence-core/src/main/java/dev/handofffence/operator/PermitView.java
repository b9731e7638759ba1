package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;

/**
 * A permit: the record that an attempt may call the provider. Times use the database clock.
 *
 * @param attempt the attempt number, starting at 1. Every claim of the job gets a number, even if
 *     it does not count toward the retry limit
 * @param leaseGeneration the lease generation of the attempt
 * @param state what is known about the effect
 * @param grantedAt when the permit was granted
 * @param handedOffAt when the first committed handoff of the attempt began; empty if no handoff has
 *     committed
 * @param settledAt when the outcome was first recorded; empty while the attempt is running
 * @param code the code with which the attempt ended; later evidence does not change it
 * @param reference the provider's ID of a pending operation
 * @param worker the worker's name, or its ID once retention has removed the worker. Empty if the
 *     library created the permit afterward to record a confirmed effect, for example because a
 *     restore lost the original permit
 */
public record PermitView(
    int attempt,
    int leaseGeneration,
    PermitState state,
    Instant grantedAt,
    Optional<Instant> handedOffAt,
    Optional<Instant> settledAt,
    Optional<String> code,
    Optional<String> reference,
    Optional<String> worker) {}
