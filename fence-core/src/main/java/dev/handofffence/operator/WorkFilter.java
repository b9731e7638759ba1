package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.WorkState;
import dev.handofffence.internal.operator.Filter;
import java.time.Instant;
import java.util.UUID;

/**
 * Selects Work of all tenants; each condition narrows the selection. Immutable: every method
 * returns another filter.
 */
public interface WorkFilter {

  /** Returns the filter that selects everything. */
  static WorkFilter all() {
    return Filter.ALL;
  }

  /** Returns the filter for Work that was accepted with this idempotency key. */
  static WorkFilter byKey(String key) {
    return all().withKey(key);
  }

  /** Returns the filter for Work in this state. */
  static WorkFilter byState(WorkState state) {
    return all().withState(state);
  }

  /** Returns the filter for one Work. */
  static WorkFilter byId(UUID workId) {
    return all().withId(workId);
  }

  WorkFilter withKey(String key);

  WorkFilter withState(WorkState state);

  WorkFilter withId(UUID workId);

  /** Makes a decision refuse Work that has another revision, with DUR112. */
  WorkFilter withRevision(long revision);

  /**
   * Selects the Work of one tenant.
   *
   * @throws FenceException DUR100 when this cannot be the name of one
   */
  WorkFilter withScope(String scope);

  /** Selects every version of a contract. */
  WorkFilter withContract(String name);

  /**
   * Selects by the code of the last attempt or of the end, such as {@code provider_503}, or by the
   * reason of a suspension, such as {@code ambiguous_outcome}.
   */
  WorkFilter withCode(String code);

  /** Selects what has changed since then. */
  WorkFilter changedSince(Instant lastChange);
}
