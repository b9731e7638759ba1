package dev.handofffence.internal.store;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Derives a job's provider key from its enqueue request. If a failover loses a job and the
 * application enqueues it again, the job therefore gets the same provider key. Providers store
 * these keys, so the encoding must not change.
 */
public final class ProviderKey {
  public static final int DIGITS = 32;

  /** Fewer digits of a key would also occur by chance in a large report. */
  private static final int PART_DIGITS = 12;

  /** Any 16 digits in a row then include one whole part. */
  private static final int PART_STEP = 5;

  private static final Pattern GAPS = Pattern.compile("[-\\h\\v]");

  private ProviderKey() {}

  /**
   * Returns the provider key. It is a digest in the format of a version 4 UUID, which some
   * providers require.
   *
   * <p>The digest includes the payload's fingerprint. A failover can reset an application's
   * sequence, so that a job key such as {@code order-17} is reused for a different order. That
   * order must get a different provider key.
   */
  public static UUID of(
      UUID storeId, String scope, String contract, String key, byte[] fingerprint) {
    ByteBuffer digest =
        ByteBuffer.wrap(
            new CanonicalDigest("handoff-fence-provider-key-1")
                .text(storeId.toString())
                .text(scope)
                .text(contract)
                .text(key)
                .bytes(fingerprint)
                .sum());
    long withVersion = (digest.getLong() & ~0xF000L) | 0x4000L;
    long withVariant = (digest.getLong() >>> 2) | Long.MIN_VALUE;
    return new UUID(withVersion, withVariant);
  }

  /**
   * Returns every part of a text that has the form of a key. Banks drop hyphens, change the case,
   * wrap lines, and write other text right beside a key, so the parts can overlap.
   */
  public static List<UUID> findIn(String text) {
    if (text.length() < DIGITS) {
      return List.of();
    }
    String joined = GAPS.matcher(text).replaceAll("");
    Set<UUID> keys = new LinkedHashSet<>();
    int run = 0;
    for (int end = 1; end <= joined.length(); end++) {
      run = HexFormat.isHexDigit(joined.charAt(end - 1)) ? run + 1 : 0;
      if (run >= DIGITS) {
        UUID key =
            new UUID(
                HexFormat.fromHexDigitsToLong(joined, end - DIGITS, end - DIGITS / 2),
                HexFormat.fromHexDigitsToLong(joined, end - DIGITS / 2, end));
        if (key.version() == 4 && key.variant() == 2) {
          keys.add(key);
        }
      }
    }
    return List.copyOf(keys);
  }

  /**
   * Returns samples of a text, by which a key is recognized even if it was cut or split. One of
   * them is among the {@link #partsOf parts} of each key of which the text has 16 digits in a row,
   * or 12 at the start of a word.
   */
  public static List<String> partsIn(String text) {
    Set<String> parts = new LinkedHashSet<>();
    StringBuilder run = new StringBuilder();
    BitSet words = new BitSet();
    for (int i = 0; i <= text.length(); i++) {
      char c = i < text.length() ? text.charAt(i) : '.';
      if (HexFormat.isHexDigit(c)) {
        run.append(Character.toLowerCase(c));
      } else if (Character.isWhitespace(c) || Character.isSpaceChar(c)) {
        words.set(run.length());
      } else if (c != '-') {
        int last = run.length() - PART_DIGITS;
        for (int at = 0; at <= last; at++) {
          if (at % PART_STEP == 0 || at == last || words.get(at)) {
            parts.add(run.substring(at, at + PART_DIGITS));
          }
        }
        run.setLength(0);
        words.clear();
      }
    }
    return List.copyOf(parts);
  }

  /** Returns every sample of a key that {@link #partsIn} can take. */
  public static Stream<String> partsOf(UUID key) {
    String digits = key.toString().replace("-", "");
    return IntStream.rangeClosed(0, DIGITS - PART_DIGITS)
        .mapToObj(at -> digits.substring(at, at + PART_DIGITS));
  }
}
