package dev.handofffence.internal.codec;

import static java.util.Comparator.comparing;

import java.util.Collection;
import java.util.IdentityHashMap;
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

  /** Each level of sets writes its content once more, so this bounds the cost of a byte. */
  private static final int MAX_NESTING = 32;

  /** Is bound while the outermost value is written. */
  private static final ScopedValue<Keys> KEYS = ScopedValue.newInstance();

  /**
   * The sort keys of the values within a set. An element is written once for its key and once for
   * the payload. If it then computed the keys of its own sets again, each level would double the
   * time.
   */
  private static final class Keys {
    final IdentityHashMap<Object, String> known = new IdentityHashMap<>(4);
    int nesting;
  }

  /** Writes a value, and meanwhile remembers the sort keys of its parts. */
  static <R> R rememberingKeys(ScopedValue.CallableOp<R, RuntimeException> writing) {
    return KEYS.isBound() ? writing.call() : ScopedValue.where(KEYS, new Keys()).call(writing);
  }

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
    if (value instanceof String string) {
      return string;
    }
    Keys keys = KEYS.get();
    String key = keys.known.get(value);
    if (key == null) {
      if (++keys.nesting > MAX_NESTING) {
        throw new UnsupportedValueException(
            "sets are nested more than " + MAX_NESTING + " deep, so use lists");
      }
      key = '\0' + json.apply(value);
      keys.nesting--;
      keys.known.put(value, key);
    }
    return key;
  }
}
