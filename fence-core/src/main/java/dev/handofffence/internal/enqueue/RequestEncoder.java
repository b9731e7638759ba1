package dev.handofffence.internal.enqueue;

import dev.handofffence.Amount;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.store.Fingerprint;
import dev.handofffence.internal.store.ProviderKey;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.TimeOrderedIds;
import dev.handofffence.internal.validation.Arguments;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes requests and enforces the batch and payload size limits. */
final class RequestEncoder {

  private static final int MAX_REQUESTS = 1_000;

  private final UUID storeId;
  private final int maxPayloadBytes;
  private final TimeOrderedIds ids = new TimeOrderedIds(InstantSource.system());

  /**
   * The settings of the last request, cached to avoid hashing them again. Consecutive requests
   * usually have the same contract.
   */
  private volatile @Nullable ContractSettings lastSettings;

  RequestEncoder(UUID storeId, int maxPayloadBytes) {
    this.storeId = storeId;
    this.maxPayloadBytes = maxPayloadBytes;
  }

  List<NewWork> encode(String scope, List<? extends WorkRequest<?, ?>> requests) {
    Arguments.between("requests size", requests.size(), 0, MAX_REQUESTS);
    long scopeKey = ScopeKey.of(scope);
    return requests.stream().map(request -> encode(scope, scopeKey, request)).toList();
  }

  private NewWork encode(String scope, long scopeKey, WorkRequest<?, ?> request) {
    byte[] payload = payload(request);
    if (payload.length > maxPayloadBytes) {
      throw Arguments.invalid(
          "payload must not exceed maxPayloadBytes (%d), but was %d bytes"
              .formatted(maxPayloadBytes, payload.length));
    }
    WorkContract<?, ?> contract = request.contract();
    byte[] fingerprint = Fingerprint.of(contract.name(), contract.payloadCodec().format(), payload);
    UUID providerKey = ProviderKey.of(storeId, scope, contract.name(), request.key(), fingerprint);
    return new NewWork(
        scope,
        request,
        ids.next(),
        providerKey,
        scopeKey,
        settings(request),
        payload,
        fingerprint,
        request.description().map(text -> text.getBytes(StandardCharsets.UTF_8)).orElse(null),
        amount(request));
  }

  private static <P> @Nullable Amount amount(WorkRequest<P, ?> request) {
    try {
      return request
          .contract()
          .amount()
          .map(amount -> Objects.requireNonNull(amount.apply(request.payload()), "amount"))
          .orElse(null);
    } catch (FenceException e) {
      throw e;
    } catch (RuntimeException e) {
      throw new FenceException(
          Problem.INVALID_REQUEST, "the amount function of " + request.contract() + " failed", e);
    }
  }

  /**
   * Returns the values of the request's contract row. They are taken from the last request if that
   * had the same contract and retry policy.
   */
  @SuppressWarnings("ReferenceEquality") // an equal but distinct object is only a cache miss
  private ContractSettings settings(WorkRequest<?, ?> request) {
    WorkContract<?, ?> contract = request.contract();
    RetryPolicy retry = request.retryPolicy().orElse(contract.retryPolicy());
    ContractSettings settings = lastSettings;
    if (settings == null || settings.contract() != contract || settings.retry() != retry) {
      settings = ContractSettings.of(contract, retry);
      lastSettings = settings;
    }
    return settings;
  }

  private static <P> byte[] payload(WorkRequest<P, ?> request) {
    try {
      return PayloadCodecs.encodeDeterministically(
          request.contract().payloadCodec(), request.payload());
    } catch (FenceException e) {
      throw e;
    } catch (Exception e) {
      throw new FenceException(
          Problem.INVALID_REQUEST, "the payload codec of " + request.contract() + " failed", e);
    }
  }
}
