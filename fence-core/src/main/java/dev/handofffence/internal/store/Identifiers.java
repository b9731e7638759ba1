package dev.handofffence.internal.store;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;

/** Validates identifiers chosen by the application (protocol section 1). */
public final class Identifiers {

  private static final int MAX_LENGTH = 200;

  private Identifiers() {}

  public static String check(String kind, String value) {
    if (!isWellFormed(Objects.requireNonNull(value, kind))) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          kind
              + " must be 1 to 200 characters from A-Z a-z 0-9 . _ : -, but was an invalid string of "
              + value.length()
              + " characters");
    }
    return value;
  }

  /** Checks a job key, which may be any text without control characters. */
  public static String key(String key) {
    Arguments.length("key", key, 1, MAX_LENGTH);
    for (int i = 0; i < key.length(); i++) {
      if (Character.isISOControl(key.charAt(i))) {
        throw Arguments.invalid("key must be printable, but has a control character at index " + i);
      }
    }
    return key;
  }

  private static boolean isWellFormed(String value) {
    boolean isAllowed = !value.isEmpty() && value.length() <= MAX_LENGTH;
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
}
