package dev.handofffence.internal.validation;

import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The keys of replacements, such as {@code order-17~try02.9f3a61c04be1}: the key of the chain's
 * first job, the position in the chain, a digest of the replaced job, and a tag of the
 * replacement's contract. They are stored, so the format must not change.
 */
public final class ReplacementKeys {
  private static final String MARK = "~try";
  private static final Pattern SUFFIX = Pattern.compile(MARK + "(\\d\\d)\\.[0-9a-f]{12}\\z");
  private static final int MAX_POSITION = 99;

  /** With the suffix, a key has at most 200 characters. */
  private static final int MAX_FIRST_KEY_LENGTH = 181;

  private ReplacementKeys() {}

  /** Returns the position of a job in its chain, which is 1 unless it is a replacement. */
  public static int position(String key) {
    if (!key.contains(MARK)) {
      return 1;
    }
    Matcher suffix = SUFFIX.matcher(key);
    return suffix.find() ? Integer.parseInt(suffix.group(1)) : 1;
  }

  /** Returns the key of the first job of a job's chain. */
  public static String first(String key) {
    return SUFFIX.matcher(key).replaceFirst("");
  }

  /**
   * Returns the key of a job's replacement.
   *
   * @param digest tells apart the replacements of jobs that have one key but different contracts
   * @param contract the name of the replacement's contract
   */
  public static String after(String key, int digest, String contract) {
    int position = position(key) + 1;
    if (position > MAX_POSITION) {
      throw Arguments.invalid(
          "a chain must not have more than %d jobs; stop replacing at a lower chainPosition()"
              .formatted(MAX_POSITION));
    }
    String first = Arguments.length("a replaced job's key", first(key), 1, MAX_FIRST_KEY_LENGTH);
    return String.format(Locale.ROOT, "%s%s%02d.%08x", first, MARK, position, digest)
        + tag(contract);
  }

  /**
   * Refuses the key of a replacement. Suppose that a failover has lost a replacement that has paid.
   * A job that is enqueued with its key would get another provider key, and pay again. A job of
   * another contract may borrow the key, as the receipt for a payment does.
   */
  public static void refuse(String key, String contract) {
    if (position(key) != 1 && key.endsWith(tag(contract))) {
      throw Arguments.invalid(
          "the key is that of a replacement; to make it again, replace the job before it");
    }
  }

  private static String tag(String contract) {
    int hash = contract.hashCode(); // its formula is part of String's specification
    return HexFormat.of().toHexDigits((short) (hash ^ (hash >>> 16)));
  }
}
