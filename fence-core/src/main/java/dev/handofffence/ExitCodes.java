package dev.handofffence;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Normalizes the exit codes stored in the job history. */
final class ExitCodes {

  private static final int MAX_LENGTH = 200;
  private static final Pattern INVALID_CHARACTER = Pattern.compile("[^A-Za-z0-9._:-]");
  private static final String NONE = "unspecified";

  private ExitCodes() {}

  /**
   * Never throws, because an exception would turn an exit without an effect into an ambiguous
   * outcome.
   */
  static String sanitize(@Nullable String code) {
    if (code == null || code.isEmpty()) {
      return NONE;
    }
    String truncated = code.substring(0, Math.min(code.length(), MAX_LENGTH));
    return INVALID_CHARACTER.matcher(truncated).replaceAll("_");
  }
}
