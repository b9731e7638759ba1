package dev.handofffence.internal.queue;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.store.Fingerprint;
import dev.handofffence.internal.store.ProviderKey;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.TimeOrderedIds;
import dev.handofffence.internal.validation.Arguments;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes requests and enforces the batch and payload size limits. */
final class RequestEncoder {

  private static final int MAX_REQUESTS = 1_000;

  private final UUID storeId;
  private final int maxPayloadBytes;
  private final TimeOrderedIds ids = new TimeOrderedIds(InstantSource.system());

  /**
   * Caches the last contract row to avoid hashing its settings again. Consecutive requests usually
   * use the same contract.
   */
  private volatile @Nullable ContractRow cachedContract;

  RequestEncoder(UUID storeId, int maxPayloadBytes) {
    this.storeId = storeId;
    this.maxPayloadBytes = maxPayloadBytes;
  }

  List<NewWork> encode(String scope, List<? extends WorkRequest<?, ?>> requests) {
    Arguments.between("requests size", requests.size(), 0, MAX_REQUESTS);
    long scopeKey = ScopeKey.of(scope);
    List<NewWork> jobs = new ArrayList<>(requests.size());
    for (WorkRequest<?, ?> request : requests) {
      byte[] payload = payload(request);
      if (payload.length > maxPayloadBytes) {
        throw Arguments.invalid(
            "payload must not exceed maxPayloadBytes (%d), but was %d bytes"
                .formatted(maxPayloadBytes, payload.length));
      }
      byte[] fingerprint =
          Fingerprint.of(
              request.contract().name(), request.contract().payloadCodec().format(), payload);
      UUID providerKey =
          ProviderKey.of(storeId, scope, request.contract().name(), request.key(), fingerprint);
      jobs.add(
          new NewWork(
              scope,
              request,
              ids.next(),
              providerKey,
              scopeKey,
              contract(request),
              payload,
              fingerprint));
    }
    return jobs;
  }

  private ContractRow contract(WorkRequest<?, ?> request) {
    ContractRow contract = cachedContract;
    if (contract == null || !contract.isReusableFor(request.contract(), request.retryPolicy())) {
      contract = new ContractRow(request.contract(), request.retryPolicy());
      cachedContract = contract;
    }
    return contract;
  }

  private static <P> byte[] payload(WorkRequest<P, ?> request) {
    try {
      return request.contract().payloadCodec().encode(request.payload());
    } catch (FenceException e) {
      throw e;
    } catch (Exception e) {
      throw new FenceException(
          Problem.INVALID_REQUEST, "the payload codec of " + request.contract() + " failed", e);
    }
  }
}
