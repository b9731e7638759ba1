package dev.handofffence.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Writes and reads the fields of a query string or a form. */
final class Query {

  private Query() {}

  static String encode(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(field -> field.getKey() + "=" + URLEncoder.encode(field.getValue(), UTF_8))
        .collect(Collectors.joining("&"));
  }

  /** Returns the first value of each field. */
  static Map<String, String> decode(@Nullable String encoded) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String pair : Objects.requireNonNullElse(encoded, "").split("&", -1)) {
      int equals = pair.indexOf('=');
      if (equals > 0) {
        fields.putIfAbsent(
            URLDecoder.decode(pair.substring(0, equals), UTF_8),
            URLDecoder.decode(pair.substring(equals + 1), UTF_8));
      }
    }
    return fields;
  }

  /** Appends a field to a path, which may already have a query. */
  static String append(String path, String name, String value) {
    return path + (path.contains("?") ? "&" : "?") + encode(Map.of(name, value));
  }

  /** Splits a value that lists items with spaces between them. */
  static List<String> words(String value) {
    return value.isEmpty() ? List.of() : List.of(value.split(" ", -1));
  }

  /** Returns a short stand-in for some values, which reveals whether they have changed. */
  static String digest(Object... values) {
    return UUID.nameUUIDFromBytes(List.of(values).toString().getBytes(UTF_8)).toString();
  }
}
