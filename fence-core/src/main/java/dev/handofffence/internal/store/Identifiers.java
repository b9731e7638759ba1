package dev.handofffence.internal.store;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;

/** The one alphabet and length of identifiers that applications choose (protocol section 1). */
public final class Identifiers {

  private static final int MOST_CHARACTERS = 200;

  private Identifiers() {}

  public static String check(String kind, String value) {
    if (!isWellFormed(value)) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          kind
              + " of "
              + value.length()
              + " characters; allowed are 1 to 200 of A-Z a-z 0-9 . _ : -");
    }
    return value;
  }

  private static boolean isWellFormed(String value) {
    boolean isAllowed = !value.isEmpty() && value.length() <= MOST_CHARACTERS;
    for (int i = 0; isAllowed && i < value.length(); i++) {
      isAllowed = isAllowed(value.charAt(i));
    }
    return isAllowed;
  }

  private static boolean isAllowed(char c) {
    return (c >= 'a' && c <= 'z')
        || (c >= '0' && c <= '9')
        || (c >= 'A' && c <= 'Z')
        || c == '-'
        || c == '.'
        || c == '_'
        || c == ':';
  }

  /** Identifiers may name a customer, so they stay out of logs that print values by accident. */
  public static String masked(String kind, String value) {
    return kind + "[" + value.length() + " characters]";
  }
}
