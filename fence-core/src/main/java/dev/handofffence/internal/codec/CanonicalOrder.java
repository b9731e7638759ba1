package dev.handofffence.internal.codec;

import static java.util.Comparator.comparing;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Sorts sets and maps so that their serialized form does not depend on iteration order. A repeated
 * enqueue is recognized by the fingerprint of its payload, so equal payloads must have the same
 * JSON.
 *
 * @param json serializes an element or key deterministically
 */
record CanonicalOrder(Function<Object, String> json) {

  private record Entry<T>(String sortKey, T value) {}

  /** Returns a sorted copy of a map, or the elements of a set as a sorted list. */
  Object sort(Object setOrMap) {
    if (!(setOrMap instanceof Map<?, ?> map)) {
      return sorted((Set<?>) setOrMap, element -> element);
    }
    Map<Object, Object> ordered = new LinkedHashMap<>();
    sorted(map.entrySet(), Map.Entry::getKey)
        .forEach(entry -> ordered.put(entry.getKey(), entry.getValue()));
    return ordered;
  }

  private <T> List<T> sorted(Collection<? extends T> values, Function<T, Object> keyExtractor) {
    return values.stream()
        .map(value -> new Entry<T>(sortKey(keyExtractor.apply(value)), value))
        .sorted(comparing(Entry::sortKey))
        .map(Entry::value)
        .toList();
  }

  /**
   * Returns the text by which a value is sorted. A string is used as it is. Any other value is
   * converted to JSON and prefixed with a NUL character, so that the number 1 differs from the
   * string "1".
   */
  private String sortKey(Object value) {
    return value instanceof String string ? string : '\0' + json.apply(value);
  }
}
