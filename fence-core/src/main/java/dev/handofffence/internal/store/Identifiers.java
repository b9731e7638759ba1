package dev.handofffence.internal.store;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;
import java.util.regex.Pattern;

/** Validates identifiers chosen by the application (protocol section 1). */
public final class Identifiers {

  private static final int MAX_LENGTH = 200;
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._:-]{1," + MAX_LENGTH + "}");

  private Identifiers() {}

  /**
   * Checks a name, such as a scope name, and returns it. {@code kind} describes the name in errors.
   */
  public static String check(String kind, String value) {
    if (!NAME.matcher(Objects.requireNonNull(value, kind)).matches()) {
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
}
