package dev.handofffence.internal.handoff;

import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.StoreIdentity;
import java.lang.invoke.MethodHandles.Lookup;
import java.util.Objects;

/**
 * Creates an {@link Invocation}, which is one call of an executor together with its fence. Only the
 * worker may use this class, so that application code cannot create a valid fence (protocol section
 * 6).
 *
 * <p>On the module path, this package is not exported. On the class path, the worker proves its
 * identity by passing its own {@link Lookup}, which other code can obtain only through reflection.
 */
public final class InvocationBinder {

  /** The only class that may create a binder. A class literal would cause a package cycle. */
  private static final String INVOKER = "dev.handofffence.internal.attempt.Invoker";

  private final StoreIdentity store;
  private final FenceSettings settings;
  private final CommitVerifier verifier;

  private InvocationBinder(StoreIdentity store, FenceSettings settings, CommitVerifier verifier) {
    this.store = Objects.requireNonNull(store, "store");
    this.settings = Objects.requireNonNull(settings, "settings");
    this.verifier = Objects.requireNonNull(verifier, "verifier");
  }

  /**
   * Creates the binder for a worker.
   *
   * @throws IllegalCallerException if the lookup does not belong to the worker's {@code Invoker}
   *     class
   */
  public static InvocationBinder open(
      Lookup invoker, StoreIdentity store, FenceSettings settings, CommitVerifier verifier) {
    if (!isInvoker(invoker)) {
      throw new IllegalCallerException("Only the worker can create invocations");
    }
    return new InvocationBinder(store, settings, verifier);
  }

  @SuppressWarnings("ReferenceEquality")
  private static boolean isInvoker(Lookup lookup) {
    Class<?> owner = lookup.lookupClass();
    return lookup.hasFullPrivilegeAccess()
        && owner.getName().equals(INVOKER)
        && owner.getClassLoader() == InvocationBinder.class.getClassLoader();
  }

  /**
   * Creates an invocation whose fence is not active yet.
   *
   * <p>A handoff compares the JDBC URL of its connection with that of the queue's data source, so
   * that it cannot run on a copy of the database. The first call of this method opens a connection
   * to read the latter URL, because requesting a second connection during a handoff could exhaust
   * the pool.
   *
   * @throws dev.handofffence.FenceException {@code STORE_UNAVAILABLE} if no connection is available
   */
  public Invocation prepare(Claim claim, Invocation.Limits limits) {
    settings.endpoints().discover();
    return new Invocation(claim, store, settings, verifier, limits);
  }
}
