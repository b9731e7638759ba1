package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonValue;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the members by which a payload is compared with its decoded copy, to detect data that is
 * lost in serialization. These are the fields that hold its state, including those that Jackson
 * does not detect. A transient or ignored field is left out, but Jackson may still write its value
 * through a getter. So for a class with such a field, the list also has every getter that Jackson
 * uses. Thread-safe.
 */
final class PayloadFields {

  private final Map<Class<?>, List<Member>> cache = new ConcurrentHashMap<>();
  private final JsonCodec<?> json;

  PayloadFields(JsonCodec<?> json) {
    this.json = json;
  }

  static boolean isJdk(Class<?> type) {
    String module = type.getModule().getName();
    return module != null && (module.startsWith("java.") || module.startsWith("jdk."));
  }

  /** Returns declared and inherited members, except those of JDK classes. */
  List<Member> of(Class<?> type) {
    return cache.computeIfAbsent(type, this::find);
  }

  private List<Member> find(Class<?> type) {
    List<Field> fields =
        hierarchy(type)
            .flatMap(owner -> Stream.of(owner.getDeclaredFields()))
            .filter(field -> !Modifier.isStatic(field.getModifiers()) && !field.isSynthetic())
            .toList();
    Set<Member> members = new LinkedHashSet<>();
    fields.stream().filter(PayloadFields::holdsState).forEach(members::add);
    if (members.size() < fields.size()) {
      members.addAll(json.accessors(type));
      hierarchy(type)
          .flatMap(owner -> Stream.of(owner.getDeclaredMethods()))
          .filter(PayloadFields::writesUnnamedValues)
          .forEach(members::add);
    }
    members.forEach(JsonCodec::makeAccessible);
    return List.copyOf(members);
  }

  static @Nullable Object valueOf(Member member, Object owner) throws ReflectiveOperationException {
    return member instanceof Method getter ? getter.invoke(owner) : ((Field) member).get(owner);
  }

  private static Stream<Class<?>> hierarchy(Class<?> type) {
    return Stream.<Class<?>>iterate(type, owner -> !isJdk(owner), Class::getSuperclass);
  }

  private static boolean writesUnnamedValues(Method method) {
    return method.isAnnotationPresent(JsonValue.class)
        || method.isAnnotationPresent(JsonAnyGetter.class);
  }

  private static boolean holdsState(Field field) {
    return !Modifier.isTransient(field.getModifiers())
        && !field.isAnnotationPresent(JsonIgnore.class)
        && !field.getType().getName().equals("kotlin.Lazy"); // only caches a computed value
  }
}
