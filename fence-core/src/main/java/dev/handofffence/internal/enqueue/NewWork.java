package dev.handofffence.internal.enqueue;

import dev.handofffence.Amount;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.store.AmountLabel;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.ProviderKey;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.store.StoreIdentity;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An encoded request, with the ID that the job will have if it is inserted. */
@SuppressWarnings("ArrayRecordComponent") // The arrays are never modified or compared.
public record NewWork(
    String scope,
    WorkRequest<?, ?> request,
    UUID id,
    UUID providerKey,
    long scopeKey,
    ContractSettings settings,
    byte[] payload,
    byte[] fingerprint,
    byte @Nullable [] description,
    @Nullable Amount amount) {

  public WorkContract<?, ?> contract() {
    return request.contract();
  }

  boolean isOrdered() {
    return request.orderingKey().isPresent();
  }

  /** Returns the job's rows of the table {@code label}: its labels and its amount. */
  Map<String, String> labels() {
    if (amount == null) {
      return request.labels();
    }
    Map<String, String> labels = new LinkedHashMap<>(request.labels());
    labels.put(AmountLabel.NAME, AmountLabel.format(amount, id));
    return labels;
  }

  public NewWork withProviderKey(UUID key) {
    return new NewWork(
        scope, request, id, key, scopeKey, settings, payload, fingerprint, description, amount);
  }

  /**
   * Returns the job as it is stored, which is encrypted if the store is. The provider key is
   * normally derived from the payload's fingerprint, so anybody could test a guess of the payload
   * against it. With encryption, the stored fingerprint also depends on a secret key, and the
   * provider key is derived again from that one. A provider key that was set with {@link
   * #withProviderKey} stays as it is.
   */
  public NewWork sealed(StoreIdentity store) {
    StoreCipher cipher = store.cipher();
    byte[] stored = cipher.sealDigest(fingerprint);
    boolean needsKey =
        !Arrays.equals(stored, fingerprint) && providerKey.equals(providerKey(store, fingerprint));
    return new NewWork(
        scope,
        request,
        id,
        needsKey ? providerKey(store, stored) : providerKey,
        scopeKey,
        settings,
        cipher.seal(Place.ofPayload(scopeKey, contract().name(), request.key()), payload),
        stored,
        description == null
            ? null
            : cipher.seal(
                Place.ofDescription(scopeKey, contract().name(), request.key()), description),
        amount);
  }

  private UUID providerKey(StoreIdentity store, byte[] digest) {
    return ProviderKey.of(store.storeId(), scope, contract().name(), request.key(), digest);
  }

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "NewWork[" + id + "]";
  }
}
