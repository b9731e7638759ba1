package dev.handofffence.internal.queue;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.store.Fingerprint;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.TimeOrderedIds;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Encodes requests, and refuses with DUR100 the ones that need no database to be refused. */
final class RequestEncoder {

  private static final int MOST_REQUESTS = 1_000;
  private static final int MOST_SCOPES = 40;

  private final EnqueueLimits limits;
  private final TimeOrderedIds ids = new TimeOrderedIds(InstantSource.system());

  /** Most requests have the terms of the one before, whose key need not be computed again. */
  private volatile @Nullable ContractTerms recent;

  RequestEncoder(EnqueueLimits limits) {
    this.limits = limits;
  }

  /** Returns the encoded requests in their order. */
  List<NewWork> encode(List<Request> requests) {
    atMost(MOST_REQUESTS, requests.size(), "requests");
    Map<String, Long> scopes = new HashMap<>();
    List<NewWork> works = new ArrayList<>(requests.size());
    for (Request request : requests) {
      long scope = scopes.computeIfAbsent(request.scope(), ScopeKey::of);
      works.add(encode(request, scope));
    }
    atMost(MOST_SCOPES, scopes.size(), "scopes");
    return works;
  }

  private NewWork encode(Request request, long scope) {
    WorkRequest<?, ?> work = request.work();
    byte[] payload = payload(work);
    return new NewWork(
        request,
        ids.next(),
        scope,
        contract(work),
        payload,
        Fingerprint.of(work.contract().name(), payload));
  }

  private ContractTerms contract(WorkRequest<?, ?> request) {
    ContractTerms contract = recent;
    if (contract == null || !contract.areThoseOf(request.contract(), request.retryPolicy())) {
      contract = new ContractTerms(request.contract(), request.retryPolicy());
      recent = contract;
    }
    return contract;
  }

  private <P> byte[] payload(WorkRequest<P, ?> request) {
    byte[] payload = encoded(request);
    if (payload.length > limits.maxPayloadBytes()) {
      throw invalid(
          "payload of " + payload.length + " bytes; allowed are " + limits.maxPayloadBytes(), null);
    }
    return payload;
  }

  private static <P> byte[] encoded(WorkRequest<P, ?> request) {
    try {
      return request.contract().payloadCodec().encode(request.payload());
    } catch (Exception e) {
      throw invalid("the payload codec of " + request.contract() + " failed", e);
    }
  }

  private static void atMost(int limit, int count, String unit) {
    if (count > limit) {
      throw invalid("batch of " + count + " " + unit + "; allowed are " + limit, null);
    }
  }

  private static FenceException invalid(String observed, @Nullable Throwable cause) {
    return new FenceException(Problem.INVALID_REQUEST, observed, cause);
  }
}
