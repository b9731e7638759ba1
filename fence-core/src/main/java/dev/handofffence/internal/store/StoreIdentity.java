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
 * @param cipher encrypts and decrypts this store's values with the keys of this process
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
   * Returns this identity with the store's active epoch. If the epoch is rotated during an attempt,
   * the worker may no longer write, but its report of a possible effect must not be lost. The
   * worker checks the store against the returned identity in order to record that report.
   *
   * @param store the store's row, or null if it is missing
   */
  public StoreIdentity inEpochOf(@Nullable StoreRecord store) {
    return store == null ? this : new StoreIdentity(storeId, store.getActiveEpoch(), cipher);
  }
}
