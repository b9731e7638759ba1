package dev.handofffence.internal.queue;

import dev.handofffence.WorkRequest;
import java.util.UUID;

/** A request with its keys, its bytes and the id that it gets when it is accepted. */
final class NewWork {

  private final String scope;
  private final WorkRequest<?, ?> request;
  private final UUID id;
  private final long scopeKey;
  private final ContractTerms contract;
  private final byte[] payload;
  private final byte[] fingerprint;

  NewWork(
      Request request,
      UUID id,
      long scopeKey,
      ContractTerms contract,
      byte[] payload,
      byte[] fingerprint) {
    this.scope = request.scope();
    this.request = request.work();
    this.id = id;
    this.scopeKey = scopeKey;
    this.contract = contract;
    this.payload = payload;
    this.fingerprint = fingerprint;
  }

  String scope() {
    return scope;
  }

  WorkRequest<?, ?> request() {
    return request;
  }

  UUID id() {
    return id;
  }

  long scopeKey() {
    return scopeKey;
  }

  ContractTerms contract() {
    return contract;
  }

  /** Returns the payload; not a copy. */
  byte[] payload() {
    return payload;
  }

  /** Returns the fingerprint; not a copy. */
  byte[] fingerprint() {
    return fingerprint;
  }
}
