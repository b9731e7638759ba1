package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Lists the fields that hold a payload's state, including those that Jackson does not detect.
 * Thread-safe.
 */
final class PayloadFields {

  private final Map<Class<?>, List<Field>> cache = new ConcurrentHashMap<>();
  private final Consumer<Field> makeAccessible;

  PayloadFields(Consumer<Field> makeAccessible) {
    this.makeAccessible = makeAccessible;
  }

  static boolean isJdk(Class<?> type) {
    String module = type.getModule().getName();
    return module != null && (module.startsWith("java.") || module.startsWith("jdk."));
  }

  /** Returns declared and inherited fields, except those of JDK classes. */
  List<Field> of(Class<?> type) {
    return cache.computeIfAbsent(type, this::find);
  }

  private List<Field> find(Class<?> type) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> owner = type; !isJdk(owner); owner = owner.getSuperclass()) {
      for (Field field : owner.getDeclaredFields()) {
        if (holdsState(field)) {
          makeAccessible.accept(field);
          fields.add(field);
        }
      }
    }
    return List.copyOf(fields);
  }

  private static boolean holdsState(Field field) {
    return (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
        && !field.isSynthetic()
        && !field.isAnnotationPresent(JsonIgnore.class)
        && !field.getType().getName().equals("kotlin.Lazy"); // only caches a computed value
  }
}
