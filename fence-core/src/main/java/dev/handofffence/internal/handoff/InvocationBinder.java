package dev.handofffence.internal.handoff;

import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.store.StoreIdentity;
import java.lang.invoke.MethodHandles.Lookup;
import java.util.Objects;

/**
 * Makes the invocations of one runtime, for the pump alone (protocol section 6). On the module path
 * no application can name this class. On the class path it can, so the pump proves itself by a
 * {@link Lookup} with its private access: other code gets one through reflection only, against
 * which nothing on the class path is safe.
 */
public final class InvocationBinder {

  /** By its name, because the pump depends on this package and not the other way round. */
  private static final String INVOKER = "dev.handofffence.internal.worker.Invoker";

  private final StoreIdentity store;
  private final FenceSettings settings;
  private final TransactionOutcomes outcomes;

  private InvocationBinder(
      StoreIdentity store, FenceSettings settings, TransactionOutcomes outcomes) {
    this.store = Objects.requireNonNull(store, "store");
    this.settings = Objects.requireNonNull(settings, "settings");
    this.outcomes = Objects.requireNonNull(outcomes, "outcomes");
  }

  /**
   * Opens the binder of a runtime.
   *
   * @param pump the pump's own lookup
   * @param store store and epoch that fences must find
   * @param settings shared by all fences of the runtime
   * @param outcomes proves commits
   * @throws IllegalCallerException for the lookup of anybody else
   */
  public static InvocationBinder open(
      Lookup pump, StoreIdentity store, FenceSettings settings, TransactionOutcomes outcomes) {
    if (!isOfThePump(pump)) {
      throw new IllegalCallerException("Only the pump brings fences to life");
    }
    return new InvocationBinder(store, settings, outcomes);
  }

  private static boolean isOfThePump(Lookup lookup) {
    Class<?> owner = lookup.lookupClass();
    return lookup.hasFullPrivilegeAccess()
        && owner.getName().equals(INVOKER)
        && owner.getClassLoader() == InvocationBinder.class.getClassLoader();
  }

  /**
   * Prepares an invocation; its fence refuses until {@link Invocation#run}. The first one opens a
   * connection of the runtime, to see where it leads.
   *
   * @param claim the attempt that the fence speaks for
   * @throws dev.handofffence.FenceException DUR103 when there is no connection
   */
  public Invocation prepare(Claim claim) {
    settings.endpoints().complete();
    return new Invocation(claim, store, settings, outcomes);
  }
}
