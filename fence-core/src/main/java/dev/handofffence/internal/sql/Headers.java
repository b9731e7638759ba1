package dev.handofffence.internal.sql;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Job headers, stored as an array of alternating names and values. */
public final class Headers {

  private Headers() {}

  /** Converts a column value. Null means no headers. */
  public static Map<String, String> of(String @Nullable [] namesAndValues) {
    if (namesAndValues == null) {
      return Map.of();
    }
    Map<String, String> headers = new HashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      headers.put(namesAndValues[i], namesAndValues[i + 1]);
    }
    return Map.copyOf(headers);
  }
}
