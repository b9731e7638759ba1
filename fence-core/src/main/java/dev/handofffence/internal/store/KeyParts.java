package dev.handofffence.internal.store;

import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Recognizes a provider key that a bank has cut or split. */
public final class KeyParts {

  /** Fewer digits of a key would also occur by chance in a large report. */
  private static final int DIGITS = 12;

  /** Any 16 digits in a row then include one whole part. */
  private static final int STEP = 5;

  private KeyParts() {}

  /**
   * Returns samples of a text, by which a key is recognized even if it was cut or split. One of
   * them is among the {@link #of parts} of each key of which the text has 16 digits in a row, or 12
   * at the start of a word.
   */
  public static List<String> in(String text) {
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
        int last = run.length() - DIGITS;
        for (int at = 0; at <= last; at++) {
          if (at % STEP == 0 || at == last || words.get(at)) {
            parts.add(run.substring(at, at + DIGITS));
          }
        }
        run.setLength(0);
        words.clear();
      }
    }
    return List.copyOf(parts);
  }

  /** Returns every sample of a key that {@link #in} can take. */
  public static Stream<String> of(UUID key) {
    String digits = key.toString().replace("-", "");
    return IntStream.rangeClosed(0, digits.length() - DIGITS)
        .mapToObj(at -> digits.substring(at, at + DIGITS));
  }
}
