package dev.handofffence.internal.enqueue;

import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import java.util.UUID;

/** An encoded request, with the ID that the job will have if it is inserted. */
@SuppressWarnings("ArrayRecordComponent") // The arrays are never modified or compared.
public record NewWork(
    String scope,
    WorkRequest<?, ?> request,
    UUID id,
    UUID providerKey,
    long scopeKey,
    ContractSettings settings,
    byte[] payload,
    byte[] fingerprint) {

  public WorkContract<?, ?> contract() {
    return request.contract();
  }

  boolean isOrdered() {
    return request.orderingKey().isPresent();
  }

  NewWork withProviderKey(UUID key) {
    return new NewWork(scope, request, id, key, scopeKey, settings, payload, fingerprint);
  }

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "NewWork[" + id + "]";
  }
}
