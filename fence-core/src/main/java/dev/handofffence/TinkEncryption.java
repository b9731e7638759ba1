package dev.handofffence;

import com.google.crypto.tink.Aead;
import com.google.crypto.tink.InsecureSecretKeyAccess;
import com.google.crypto.tink.KeyStatus;
import com.google.crypto.tink.KeysetHandle;
import com.google.crypto.tink.RegistryConfiguration;
import com.google.crypto.tink.TinkJsonProtoKeysetFormat;
import com.google.crypto.tink.aead.AeadConfig;
import com.google.crypto.tink.prf.PrfConfig;
import com.google.crypto.tink.prf.PrfSet;
import dev.handofffence.internal.validation.Arguments;
import java.security.GeneralSecurityException;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates an {@link Encryption} from two Tink keysets. Requires {@code
 * com.google.crypto.tink:tink}, and registers Tink's standard AEAD and PRF key types.
 */
public final class TinkEncryption {

  private static final int DIGEST_BYTES = 32;

  private TinkEncryption() {}

  /**
   * Uses keysets that the application has loaded, for example through a key management service.
   *
   * @param dataKeys an AEAD keyset, such as {@code AES256_GCM}. Its primary key encrypts, and each
   *     of its enabled keys decrypts
   * @param digestKey a PRF keyset with exactly one key, such as {@code HMAC_SHA256_PRF}. Duplicate
   *     detection and provider keys depend on that key, so it must never be rotated
   * @return the keys
   * @throws FenceException {@link Problem#INVALID_REQUEST} if a keyset has the wrong type or size
   */
  @SuppressWarnings("exports") // Tink is optional, so callers require its module themselves.
  public static Encryption of(KeysetHandle dataKeys, KeysetHandle digestKey) {
    if (digestKey.size() != 1) {
      throw Arguments.invalid(
          "digestKey must never be rotated, but its keyset has " + digestKey.size() + " keys");
    }
    primaryKeyId("digestKey", digestKey); // throws unless the key is enabled and primary
    try {
      register();
      Keys keys =
          new Keys(
              primaryKeyId("dataKeys", dataKeys),
              IntStream.range(0, dataKeys.size())
                  .mapToObj(dataKeys::getAt)
                  .filter(key -> key.getStatus() == KeyStatus.ENABLED)
                  .map(KeysetHandle.Entry::getId)
                  .collect(Collectors.toUnmodifiableSet()),
              dataKeys.getPrimitive(RegistryConfiguration.get(), Aead.class),
              digestKey.getPrimitive(RegistryConfiguration.get(), PrfSet.class));
      keys.digest(new byte[0]); // fails now if the PRF cannot produce 32 bytes
      return keys;
    } catch (GeneralSecurityException e) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "dataKeys must be an AEAD keyset, and digestKey a PRF keyset with 32 bytes of output",
          e);
    }
  }

  /**
   * Like {@link #of}, for keysets in Tink's cleartext JSON format, as a secret manager stores them.
   *
   * @param dataKeys the JSON of the AEAD keyset
   * @param digestKey the JSON of the PRF keyset
   * @return the keys
   * @throws FenceException {@link Problem#INVALID_REQUEST} if a keyset is null or malformed, or has
   *     the wrong type or size
   */
  public static Encryption parse(String dataKeys, String digestKey) {
    return of(keyset("dataKeys", dataKeys), keyset("digestKey", digestKey));
  }

  private static KeysetHandle keyset(String name, @Nullable String json) {
    if (json == null) {
      // The usual cause is an environment variable that is not set.
      throw Arguments.invalid(name + " must be a Tink keyset, but was null");
    }
    try {
      register();
      return TinkJsonProtoKeysetFormat.parseKeyset(
          json, RegistryConfiguration.get(), InsecureSecretKeyAccess.get());
    } catch (GeneralSecurityException e) {
      // The cause is omitted, because a parser's message may quote the key.
      throw Arguments.invalid(name + " must be a Tink keyset in cleartext JSON format");
    }
  }

  private static int primaryKeyId(String name, KeysetHandle keyset) {
    try {
      return keyset.getPrimary().getId();
    } catch (IllegalStateException e) {
      throw new FenceException(
          Problem.INVALID_REQUEST, name + " must have an enabled primary key", e);
    }
  }

  private static void register() throws GeneralSecurityException {
    AeadConfig.register();
    PrfConfig.register();
  }

  private record Keys(int keyId, Set<Integer> decryptionKeyIds, Aead aead, PrfSet prf)
      implements Encryption {

    @Override
    public byte[] encrypt(byte[] plaintext, byte[] associatedData) throws GeneralSecurityException {
      return aead.encrypt(plaintext, associatedData);
    }

    @Override
    public byte[] decrypt(byte[] ciphertext, byte[] associatedData)
        throws GeneralSecurityException {
      return aead.decrypt(ciphertext, associatedData);
    }

    @Override
    public byte[] digest(byte[] data) throws GeneralSecurityException {
      return prf.computePrimary(data, DIGEST_BYTES);
    }
  }
}
