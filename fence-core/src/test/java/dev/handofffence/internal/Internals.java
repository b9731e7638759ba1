package dev.handofffence.internal;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreIdentity;
import java.util.UUID;

/** Converts the state of the shared fixtures to internal types, for tests of internal classes. */
public final class Internals {

  private Internals() {}

  /** Returns the store ID and the active epoch. */
  public static StoreIdentity identityOf(Store store) {
    return new StoreIdentity(store.storeId(), store.epoch());
  }

  /** Returns the store ID and the database's initial epoch. */
  public static StoreIdentity identityOf(DurableDatabase database) {
    return new StoreIdentity(database.storeId(), database.epoch());
  }

  /** Calls {@link Store#lease} and returns the new claim. */
  public static Claim claim(Store store, String scope, UUID work, UUID owner) {
    store.lease(work, owner);
    return new Claim(
        scope,
        ScopeKey.of(scope),
        work,
        Integer.parseInt(store.dispatch(work, "lease_generation")),
        Integer.parseInt(store.dispatch(work, "attempt")),
        owner);
  }
}
