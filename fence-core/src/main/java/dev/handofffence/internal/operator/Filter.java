package dev.handofffence.internal.operator;

import dev.handofffence.WorkState;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.operator.WorkFilter;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The conditions of a filter; null where there is none. */
public record Filter(
    @Nullable String key,
    @Nullable WorkState state,
    @Nullable UUID id,
    @Nullable Long revision,
    @Nullable String tenant,
    @Nullable String contractName,
    @Nullable String codeOrReason,
    @Nullable Instant changedSince)
    implements WorkFilter {

  /** Selects everything. */
  public static final Filter ALL = new Filter(null, null, null, null, null, null, null, null);

  @Override
  public Filter withKey(String wanted) {
    String checked = Identifiers.check("idempotency key", wanted);
    return new Filter(
        checked, state, id, revision, tenant, contractName, codeOrReason, changedSince);
  }

  @Override
  public Filter withState(WorkState wanted) {
    return new Filter(key, wanted, id, revision, tenant, contractName, codeOrReason, changedSince);
  }

  @Override
  public Filter withId(UUID workId) {
    return new Filter(
        key, state, workId, revision, tenant, contractName, codeOrReason, changedSince);
  }

  @Override
  public Filter withRevision(long expected) {
    return new Filter(key, state, id, expected, tenant, contractName, codeOrReason, changedSince);
  }

  @Override
  public Filter withScope(String scope) {
    String wanted = Identifiers.check("scope id", scope);
    return new Filter(key, state, id, revision, wanted, contractName, codeOrReason, changedSince);
  }

  @Override
  public Filter withContract(String name) {
    return new Filter(key, state, id, revision, tenant, name, codeOrReason, changedSince);
  }

  @Override
  public Filter withCode(String code) {
    return new Filter(key, state, id, revision, tenant, contractName, code, changedSince);
  }

  @Override
  public Filter changedSince(Instant lastChange) {
    return new Filter(key, state, id, revision, tenant, contractName, codeOrReason, lastChange);
  }

  /** Returns a text without the conditions, which may name a customer. */
  @Override
  public String toString() {
    return "WorkFilter[" + (state == null ? "any state" : state) + "]";
  }
}
