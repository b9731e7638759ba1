package dev.handofffence.internal.store;

import java.util.Objects;
import java.util.UUID;

/**
 * The store and epoch that a runtime expects.
 *
 * @param storeId the id assigned by the first migration
 * @param epoch the epoch that must be active
 */
public record StoreIdentity(UUID storeId, UUID epoch) {

  public StoreIdentity {
    Objects.requireNonNull(storeId, "storeId");
    Objects.requireNonNull(epoch, "epoch");
  }

  public static StoreIdentity of(UUID storeId, UUID epoch) {
    return new StoreIdentity(storeId, epoch);
  }
}
