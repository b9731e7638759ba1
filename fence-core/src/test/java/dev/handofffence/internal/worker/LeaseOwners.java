package dev.handofffence.internal.worker;

import dev.handofffence.WorkContext;
import java.util.UUID;

/** Lets the history checker match a provider call with the lease that authorized it. */
public final class LeaseOwners {

  private LeaseOwners() {}

  public static UUID of(WorkContext<?, ?> work) {
    return ((RunningWork<?, ?>) work).attempt.claim().leaseOwner();
  }
}
