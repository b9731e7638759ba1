package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Identifies fields that may be absent: those with an {@code Optional} type or any annotation named
 * {@code Nullable}, and nullable Kotlin properties.
 *
 * <p>Such a field is omitted from the JSON if it is null or an empty {@code Optional}. Adding an
 * optional field therefore does not change existing fingerprints.
 */
final class OptionalFields {

  private static final Set<Class<?>> TYPES =
      Set.of(Optional.class, OptionalInt.class, OptionalLong.class, OptionalDouble.class);

  private OptionalFields() {}

  static boolean isOptional(Class<?> type, AnnotatedElement declaration) {
    return TYPES.contains(type)
        || isNullable(declaration)
        || KotlinProperties.isNullable(declaration);
  }

  /**
   * Decides when Jackson writes a property. An optional property is omitted by default if it is
   * absent. A required property is always written, because decoding would fail without it.
   */
  static JsonInclude.Value inclusion(boolean isOptional, JsonInclude.Value declared) {
    return isOptional
        ? JsonInclude.Value.construct(Include.NON_ABSENT, Include.ALWAYS).withOverrides(declared)
        : declared.withValueInclusion(Include.ALWAYS);
  }

  static Parameter parameter(AnnotatedElement constructor, int index) {
    return ((Executable) constructor).getParameters()[index];
  }

  private static boolean isNullable(AnnotatedElement declaration) {
    return Stream.of(declaration.getAnnotations(), type(declaration).getAnnotations())
        .flatMap(Arrays::stream)
        .map(Annotation::annotationType)
        .anyMatch(annotation -> annotation.getSimpleName().equals("Nullable"));
  }

  private static AnnotatedType type(AnnotatedElement declaration) {
    if (declaration instanceof Parameter parameter) {
      return parameter.getAnnotatedType();
    } else if (declaration instanceof Field field) {
      return field.getAnnotatedType();
    }
    return ((Method) declaration).getAnnotatedReturnType();
  }
}
