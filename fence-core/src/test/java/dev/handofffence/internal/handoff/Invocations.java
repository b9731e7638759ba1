package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffFence;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.store.StoreIdentity;

/** Makes invocations for tests, from inside the package, without a pump. */
public final class Invocations {

  private Invocations() {}

  public static Invocation prepare(Claim claim, StoreIdentity store, FenceSettings settings) {
    return prepare(
        claim,
        store,
        settings,
        transaction -> {
          throw new AssertionError("This test proves no commit");
        });
  }

  public static Invocation prepare(
      Claim claim, StoreIdentity store, FenceSettings settings, TransactionOutcomes outcomes) {
    settings.endpoints().complete();
    return new Invocation(claim, store, settings, outcomes);
  }

  /** Lets a success be believed although the fence was not asked. */
  public static void assumePrepared(HandoffFence fence) {
    ((InvocationFence) fence).invocation.prepared();
  }
}
