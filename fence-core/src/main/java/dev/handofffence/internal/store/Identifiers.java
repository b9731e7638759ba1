package dev.handofffence.internal.store;

import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Validates identifiers chosen by the application (protocol section 1). */
public final class Identifiers {

  private static final int MAX_LENGTH = 200;
  private static final Pattern INVALID_CHARACTER = Pattern.compile("[^A-Za-z0-9._:-]");

  private Identifiers() {}

  /**
   * Checks a name, such as a scope name, and returns it. {@code kind} describes the name in errors.
   */
  public static String check(String kind, String value) {
    Matcher invalid = INVALID_CHARACTER.matcher(Objects.requireNonNull(value, kind));
    if (value.isEmpty() || value.length() > MAX_LENGTH) {
      throw invalidName(kind, value.length() + " characters");
    } else if (invalid.find()) {
      throw invalidName(kind, "an invalid character at index " + invalid.start());
    }
    return value;
  }

  /** The message omits the name, which may identify a customer. */
  private static FenceException invalidName(String kind, String violation) {
    return Arguments.invalid(
        kind + " must be 1 to 200 characters from A-Z a-z 0-9 . _ : -, but has " + violation);
  }

  /** Checks a job key, which may be any text without control characters. */
  public static String key(String key) {
    return key("key", key);
  }

  /** Like {@link #key(String)}, for an argument with another name. */
  public static String key(String name, String key) {
    Arguments.length(name, key, 1, MAX_LENGTH);
    for (int i = 0; i < key.length(); i++) {
      if (Character.isISOControl(key.charAt(i))) {
        throw Arguments.invalid(
            name + " must be printable, but has a control character at index " + i);
      }
    }
    return key;
  }
}
