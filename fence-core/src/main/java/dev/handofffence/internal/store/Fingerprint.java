package dev.handofffence.internal.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.handofffence.internal.codec.PayloadCodecs;
import java.math.BigDecimal;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Computes the digest that shows whether two requests with the same key have the same payload. The
 * digest excludes the contract's policies, so a duplicate is still recognized after a policy
 * change. Fingerprints are persisted, so the encoding must not change.
 */
public final class Fingerprint {

  /**
   * Matches a JSON string or number, and captures a number's sign, integer part, fraction and
   * exponent. Strings are matched so that digits inside them are not mistaken for numbers.
   */
  private static final Pattern STRING_OR_NUMBER =
      Pattern.compile(
          "\"(?:[^\"\\\\]++|\\\\.)*+\"|(-?)(\\d++)(?:\\.(\\d++))?(?:[eE]([+-]?\\d{1,9}))?");

  /**
   * The largest absolute value of {@link BigDecimal#scale()} at which a number is written without
   * an exponent. Without a limit, 1E+999999999 would expand to a billion digits.
   */
  private static final int MAX_PLAIN_SCALE = 100;

  /**
   * A number of at least a millionth is written without an exponent even if its scale is above
   * {@link #MAX_PLAIN_SCALE}, because that adds only a few leading zeros. The threshold is that of
   * {@link BigDecimal#toString()}.
   */
  private static final int MIN_PLAIN_EXPONENT = -6;

  private Fingerprint() {}

  /** Returns the fingerprint of a contract name and an encoded payload. */
  public static byte[] of(String contract, String format, byte[] payload) {
    byte[] content = format.equals(PayloadCodecs.JSON) ? normalizeDecimals(payload) : payload;
    return new CanonicalDigest("handoff-fence-request-1").text(contract).bytes(content).sum();
  }

  /** Gives numerically equal JSON numbers, such as 19.9 and 19.90, the same text. */
  private static byte[] normalizeDecimals(byte[] json) {
    // ISO 8859-1 maps every byte to one character, so all other content is preserved.
    return STRING_OR_NUMBER
        .matcher(new String(json, ISO_8859_1))
        .replaceAll(match -> match.group(1) == null ? "$0" : normalize(match))
        .getBytes(ISO_8859_1);
  }

  /**
   * Writes a number without trailing zeros in its fraction, and without an exponent unless it is
   * very large or small. It works on the text, because the arithmetic of {@link BigDecimal} takes
   * quadratic time in the number of digits.
   */
  private static String normalize(MatchResult number) {
    String fraction = Objects.requireNonNullElse(number.group(3), "");
    String all = number.group(2) + fraction;
    int start = 0;
    int end = all.length();
    while (end > 0 && all.charAt(end - 1) == '0') {
      end--;
    }
    if (end == 0) {
      return "0";
    }
    while (all.charAt(start) == '0') {
      start++;
    }
    String digits = all.substring(start, end);
    long exponent = number.group(4) == null ? 0 : Long.parseLong(number.group(4));
    return number.group(1) + format(digits, fraction.length() - exponent - (all.length() - end));
  }

  /** Writes the number {@code digits} times ten to the power of {@code -scale}. */
  private static String format(String digits, long scale) {
    long exponent = digits.length() - 1 - scale;
    if (scale < -MAX_PLAIN_SCALE || (scale > MAX_PLAIN_SCALE && exponent < MIN_PLAIN_EXPONENT)) {
      String decimals = digits.length() == 1 ? "" : "." + digits.substring(1);
      return digits.charAt(0) + decimals + (exponent < 0 ? "E" : "E+") + exponent;
    } else if (scale <= 0) {
      return digits + "0".repeat((int) -scale);
    }
    int point = (int) exponent + 1;
    return point > 0
        ? digits.substring(0, point) + "." + digits.substring(point)
        : "0." + "0".repeat(-point) + digits;
  }
}
