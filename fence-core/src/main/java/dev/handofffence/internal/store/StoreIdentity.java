package dev.handofffence.internal.store;

import dev.handofffence.generated.tables.records.StoreRecord;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The store and epoch that a queue, a worker or an operator's command expects.
 *
 * @param storeId the ID assigned by the first migration
 * @param epoch the epoch that must be active
 * @param cipher its encryption keys for this store
 */
public record StoreIdentity(UUID storeId, UUID epoch, StoreCipher cipher) {

  /** Creates an identity without encryption keys. */
  public StoreIdentity(UUID storeId, UUID epoch) {
    this(storeId, epoch, new StoreCipher(null));
  }

  public StoreIdentity {
    Objects.requireNonNull(storeId, "storeId");
    Objects.requireNonNull(epoch, "epoch");
  }

  /**
   * Returns this identity with the store's active epoch. It is used to record evidence, which a
   * process may do even if its own epoch is outdated.
   */
  public StoreIdentity inEpochOf(@Nullable StoreRecord store) {
    return store == null ? this : new StoreIdentity(storeId, store.getActiveEpoch(), cipher);
  }
}
