package dev.handofffence.internal.lifecycle;

import dev.handofffence.ProviderSafety;
import dev.handofffence.operator.PermitState;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a job.
 *
 * @param owner the ID of the worker
 * @param handedOff whether a handoff of the attempt has committed
 * @param state the ledger's conclusion about the attempt, as last stored
 * @param report what was recorded when the claim ended; null until then
 */
record Permit(
    int generation,
    UUID owner,
    Declaration declaration,
    boolean handedOff,
    PermitState state,
    @Nullable Fact report) {

  /** Whether the attempt can have called the provider, unless it reports otherwise. */
  boolean wasAbleToSend() {
    return handedOff || declaration.safety() == ProviderSafety.IDEMPOTENT;
  }

  Permit settled(Fact newReport) {
    return new Permit(generation, owner, declaration, handedOff, state, newReport);
  }
}
