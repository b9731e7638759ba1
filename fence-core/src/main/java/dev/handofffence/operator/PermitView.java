package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;

/**
 * A permit: the record that an attempt may call the provider. Times use the database clock.
 *
 * @param attempt the attempt number
 * @param leaseGeneration the lease generation of the attempt
 * @param state what is known about the effect
 * @param grantedAt when the permit was granted
 * @param handedOffAt when the first committed handoff of the attempt began; empty if it has none
 * @param settledAt when the outcome was last recorded; empty while the attempt is running
 */
public record PermitView(
    int attempt,
    int leaseGeneration,
    PermitState state,
    Instant grantedAt,
    Optional<Instant> handedOffAt,
    Optional<Instant> settledAt) {}
