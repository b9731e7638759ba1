package dev.handofffence.internal.worker;

import dev.handofffence.WorkContext;
import java.util.UUID;

/**
 * Gives tests the ID of the worker that runs an attempt, which the public API does not expose. The
 * history checker uses this ID to match a provider call with its lease.
 */
public final class LeaseOwners {

  private LeaseOwners() {}

  public static UUID of(WorkContext<?, ?> work) {
    return ((RunningWork<?, ?>) work).attempt.claim().leaseOwner();
  }
}
