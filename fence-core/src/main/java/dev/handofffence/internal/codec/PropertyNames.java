package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives one name to a bean's field and getter if their names differ only in case, as with {@code
 * cvv} and {@code getCVV()}, or in a boolean field's prefix {@code is}. Jackson would see two
 * properties, and write the getter's value without the field's annotations, such as
 * {@code @JsonIgnore}.
 *
 * <p>A getter with any other name is a property of its own, because it may compute its value.
 */
final class PropertyNames {

  private static final Pattern GETTER = Pattern.compile("(?:get|is)(.+)");

  private final Map<String, String> replacements = new HashMap<>();
  private final List<String> ignoredNames;

  PropertyNames(Class<?> bean) {
    List<Class<?>> classes =
        Stream.<Class<?>>iterate(bean, Objects::nonNull, Class::getSuperclass).toList();
    ignoredNames =
        classes.stream()
            .flatMap(each -> Stream.ofNullable(each.getAnnotation(JsonIgnoreProperties.class)))
            .flatMap(ignored -> Stream.of(ignored.value()))
            .toList();
    List<Field> fields =
        classes.stream()
            .flatMap(owner -> Stream.of(owner.getDeclaredFields()))
            .filter(field -> !Modifier.isStatic(field.getModifiers()))
            .toList();
    List<Getter> getters =
        Stream.of(bean.getMethods())
            .flatMap(method -> Getter.of(method).stream())
            .distinct()
            .toList();
    for (Field field : fields) {
      List<Getter> matches = getters.stream().filter(getter -> getter.matches(field)).toList();
      if (matches.size() == 1 && fields.stream().filter(matches.get(0)::matches).count() == 1) {
        join(field, matches.get(0));
      }
    }
  }

  /**
   * Makes one property of a field and its getter, normally under the getter's name. The field's
   * name is used instead if {@code @JsonIgnoreProperties} lists it and the getter's name differs
   * only in case, so that ignoring "cvv" also covers {@code getCVV()}. It is also used for a field
   * that is public, has {@code @JsonProperty} or belongs to a Kotlin class, because a constructor
   * parameter may then refer to the field by its name.
   */
  private void join(Field field, Getter getter) {
    boolean isIgnored =
        ignoredNames.contains(field.getName()) && field.getName().equalsIgnoreCase(getter.property);
    if (isIgnored
        || Modifier.isPublic(field.getModifiers())
        || field.isAnnotationPresent(JsonProperty.class)
        || KotlinProperties.isKotlin(field.getDeclaringClass())) {
      replacements.put(getter.property, field.getName());
    } else {
      replacements.put(field.getName(), getter.property);
    }
  }

  /** Returns the property for the name that Jackson has derived from a field or method, if any. */
  @Nullable String of(@Nullable String name) {
    return name == null ? null : replacements.getOrDefault(name, name);
  }

  private record Getter(String property, boolean allowsPrefix) {

    static Optional<Getter> of(Method method) {
      Matcher name = GETTER.matcher(method.getName());
      Class<?> type = method.getReturnType();
      // A class with the field isPaid may ignore its getter isPaid() on purpose, so that Jackson
      // writes only the field. Those two must stay separate.
      boolean allowsPrefix =
          (type == boolean.class || type == Boolean.class)
              && !method.isAnnotationPresent(JsonIgnore.class);
      return name.matches()
              && method.getParameterCount() == 0
              && !Modifier.isStatic(method.getModifiers())
          ? Optional.of(new Getter(decapitalize(name.group(1)), allowsPrefix))
          : Optional.empty();
    }

    /** Follows section 8.8 of the JavaBeans specification. */
    private static String decapitalize(String name) {
      return name.length() > 1 && Character.isUpperCase(name.charAt(1))
          ? name
          : Character.toLowerCase(name.charAt(0)) + name.substring(1);
    }

    boolean matches(Field field) {
      return field.getName().equalsIgnoreCase(property)
          || (allowsPrefix && field.getName().equalsIgnoreCase("is" + property));
    }
  }
}
