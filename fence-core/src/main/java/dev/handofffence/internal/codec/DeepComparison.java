package dev.handofffence.internal.codec;

import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.AbstractMap.SimpleEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares a value, field by field, with the copy that results from encoding and then decoding it.
 * The {@code equals} method of an application class is not sufficient: beans often have none, and
 * entities compare only their IDs. Not thread-safe.
 */
final class DeepComparison {

  private static final String CHANGED = " would be read back with a different value";

  private final PayloadFields fields;

  /**
   * Maps each value that is currently being compared to its copy, in order to detect reference
   * cycles.
   */
  private final IdentityHashMap<Object, Object> ancestors = new IdentityHashMap<>(4);

  /** The results of {@link #hash}. It is 0 for a value that is being hashed or compared. */
  private final IdentityHashMap<Object, Long> hashes = new IdentityHashMap<>(4);

  DeepComparison(PayloadFields fields) {
    this.fields = fields;
  }

  /**
   * Returns the path and description of the first difference, or null if there is none. The
   * description contains no field values, because they are application data.
   */
  @SuppressWarnings("ReferenceEquality")
  @Nullable String difference(@Nullable Object value, @Nullable Object copy)
      throws ReflectiveOperationException {
    if (value == copy) {
      return null;
    } else if (value == null || copy == null) {
      return CHANGED;
    } else if (comparisonType(value) != comparisonType(copy)) {
      return " has type %s and would be read back as %s"
          .formatted(value.getClass().getName(), copy.getClass().getName());
    } else if (ancestors.containsKey(value)) {
      return ancestors.get(value) == copy ? null : CHANGED;
    }
    ancestors.put(value, copy);
    String difference = compareContent(value, copy);
    if (difference == null && shouldCompareFields(value, copy)) {
      difference = compareFields(value, copy);
    }
    ancestors.remove(value);
    return difference;
  }

  /** Returns the type to compare. Decoding may change a collection's implementation class. */
  private static Class<?> comparisonType(Object value) {
    if (value instanceof Collection) {
      return value instanceof Set ? Set.class : Collection.class;
    } else if (value instanceof Map) {
      return Map.class;
    }
    return value instanceof Map.Entry && PayloadFields.isJdk(value.getClass())
        ? Map.Entry.class
        : value.getClass();
  }

  /**
   * Returns whether the fields of two objects should be compared. The fields of a collection are
   * usually implementation details. They are compared only if the collection's class extends a
   * concrete JDK collection, because any field that such a subclass adds is application data.
   */
  private static boolean shouldCompareFields(Object value, Object copy) {
    if (value.getClass() != copy.getClass()) {
      return false;
    }
    Class<?> base = value.getClass();
    while (!PayloadFields.isJdk(base)) {
      base = base.getSuperclass();
    }
    return comparisonType(value) == value.getClass()
        || (base != Object.class && !Modifier.isAbstract(base.getModifiers()));
  }

  /** Compares the elements of two containers, or the values of two scalars. */
  private @Nullable String compareContent(Object value, Object copy)
      throws ReflectiveOperationException {
    if (value instanceof Map<?, ?> map) {
      return compareUnordered(entries(map), entries((Map<?, ?>) copy));
    } else if (value instanceof Set<?> set) {
      return compareUnordered(set, (Set<?>) copy);
    } else if (value instanceof Collection<?> elements) {
      return compareOrdered(elements, (Collection<?>) copy);
    } else if (value instanceof Object[] array) {
      return compareOrdered(Arrays.asList(array), Arrays.asList((Object[]) copy));
    } else if (value instanceof Optional<?> optional) {
      return difference(optional.orElse(null), ((Optional<?>) copy).orElse(null));
    } else if (value instanceof Map.Entry<?, ?> entry && copy instanceof Map.Entry<?, ?> other) {
      String keyDifference = difference(entry.getKey(), other.getKey());
      return keyDifference != null ? keyDifference : difference(entry.getValue(), other.getValue());
    }
    boolean isScalar = value instanceof Enum || PayloadFields.isJdk(value.getClass());
    return isScalar && !Objects.deepEquals(value, copy) ? CHANGED : null;
  }

  private static List<?> entries(Map<?, ?> map) {
    return map.entrySet().stream().map(entry -> new SimpleEntry<Object, Object>(entry)).toList();
  }

  private @Nullable String compareFields(Object value, Object copy)
      throws ReflectiveOperationException {
    for (Member member : fields.of(value.getClass())) {
      String difference =
          difference(PayloadFields.valueOf(member, value), PayloadFields.valueOf(member, copy));
      if (difference != null) {
        return "." + member.getName() + (member instanceof Method ? "()" : "") + difference;
      }
    }
    return null;
  }

  private @Nullable String compareOrdered(Collection<?> values, Collection<?> copies)
      throws ReflectiveOperationException {
    if (values.size() != copies.size()) {
      return CHANGED;
    }
    Iterator<?> copy = copies.iterator();
    for (Object value : values) {
      String difference = difference(value, copy.next());
      if (difference != null) {
        return "[]" + difference;
      }
    }
    return null;
  }

  /**
   * Compares two collections regardless of order. The copy of each element is found by hash lookup,
   * or by its {@linkplain #hash content} if the element has no usable {@code equals} method.
   */
  private @Nullable String compareUnordered(Collection<?> values, Collection<?> copies)
      throws ReflectiveOperationException {
    if (values.size() != copies.size()) {
      return CHANGED;
    }
    Map<@Nullable Object, @Nullable Object> byKey = new HashMap<>();
    copies.forEach(copy -> byKey.put(key(copy), copy));
    List<@Nullable Object> unequal = new ArrayList<>();
    for (Object value : values) {
      if (byKey.containsKey(key(value))) {
        String difference = difference(value, byKey.remove(key(value)));
        if (difference != null) {
          return "[]" + difference;
        }
      } else {
        unequal.add(value);
      }
    }
    if (unequal.size() != byKey.size()) {
      return CHANGED;
    }
    return unequal.isEmpty() ? null : compareByContent(unequal, byKey.values());
  }

  private @Nullable String compareByContent(Collection<?> values, Collection<?> copies)
      throws ReflectiveOperationException {
    // An element may refer back to its parent, and through that to all other elements.
    ancestors.forEach((value, copy) -> {
      hashes.put(value, 0L);
      hashes.put(copy, 0L);
    });
    Unmatched unmatched = new Unmatched();
    for (Object copy : copies) {
      unmatched.add(hash(copy), copy);
    }
    for (Object value : values) {
      String difference = unmatched.remove(hash(value), copy -> difference(value, copy));
      if (difference != null) {
        return "[]" + difference;
      }
    }
    return null;
  }

  private static @Nullable Object key(@Nullable Object element) {
    return element instanceof Map.Entry<?, ?> entry ? entry.getKey() : element;
  }

  /** Returns a hash of what {@link #difference} compares. */
  private long hash(@Nullable Object value) throws ReflectiveOperationException {
    if (value == null) {
      return 0;
    }
    Long known = hashes.putIfAbsent(value, 0L);
    if (known != null) {
      return known;
    }
    long hash = comparisonType(value).hashCode();
    if (value instanceof Map || value instanceof Set) {
      for (Object element : value instanceof Map<?, ?> map ? entries(map) : (Set<?>) value) {
        hash += hash(element);
      }
    } else {
      for (Object part : parts(value)) {
        hash = Unmatched.mix(hash) + hash(part);
      }
      if (value instanceof Enum || PayloadFields.isJdk(value.getClass())) {
        hash += isContainer(value) ? 0 : Arrays.deepHashCode(new Object[] {value});
      }
    }
    hash = Unmatched.mix(hash);
    hashes.put(value, hash);
    return hash;
  }

  private static boolean isContainer(Object value) {
    return value instanceof Collection
        || value instanceof Object[]
        || value instanceof Optional
        || value instanceof Map.Entry;
  }

  /** Returns the elements or the field values of anything but a set or a map. */
  private Collection<?> parts(Object value) throws ReflectiveOperationException {
    return switch (value) {
      case Collection<?> elements -> elements;
      case Object[] array -> Arrays.asList(array);
      case Optional<?> optional -> optional.stream().toList();
      case Map.Entry<?, ?> entry -> Arrays.asList(entry.getKey(), entry.getValue());
      case Enum<?> _ -> List.of();
      default -> {
        List<@Nullable Object> values = new ArrayList<>();
        for (Member member : fields.of(value.getClass())) {
          values.add(PayloadFields.valueOf(member, value));
        }
        yield values;
      }
    };
  }
}
