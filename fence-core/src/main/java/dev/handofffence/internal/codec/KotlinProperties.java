package dev.handofffence.internal.codec;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a Kotlin class that may be absent from JSON. Kotlin records nullability and
 * default values in its own metadata, which only {@code kotlin-reflect} can read. Jackson's Kotlin
 * module depends on that library; this class calls it by reflection.
 *
 * @param nullable the fields and getters of nullable properties
 * @param defaulted those of the other properties whose constructor parameter has a default value
 */
record KotlinProperties(Set<AnnotatedElement> nullable, Set<AnnotatedElement> defaulted) {

  private static final KotlinProperties NONE = new KotlinProperties(Set.of(), Set.of());

  private static final ClassValue<KotlinProperties> CACHE =
      new ClassValue<>() {
        @Override
        protected KotlinProperties computeValue(Class<?> type) {
          try {
            return isKotlin(type) ? read(new Reflection(type.getClassLoader()), type) : NONE;
          } catch (ReflectiveOperationException e) {
            return NONE; // without kotlin-reflect, every property is required
          }
        }
      };

  static boolean isKotlin(Class<?> type) {
    return Stream.of(type.getDeclaredAnnotations())
        .anyMatch(annotation -> annotation.annotationType().getName().equals("kotlin.Metadata"));
  }

  static boolean isNullable(AnnotatedElement declaration) {
    return of(declaration).nullable.contains(declaration);
  }

  static boolean hasDefault(AnnotatedElement declaration) {
    return of(declaration).defaulted.contains(declaration);
  }

  private static KotlinProperties of(AnnotatedElement declaration) {
    return declaration instanceof Member member ? CACHE.get(member.getDeclaringClass()) : NONE;
  }

  private static KotlinProperties read(Reflection kotlin, Class<?> type)
      throws ReflectiveOperationException {
    Object kotlinClass = kotlin.call("jvm.JvmClassMappingKt", "getKotlinClass", type);
    Object constructor = kotlin.call("reflect.full.KClasses", "getPrimaryConstructor", kotlinClass);
    Set<Object> defaultedNames = new HashSet<>();
    for (Object parameter :
        constructor == null
            ? List.of()
            : (List<?>) kotlin.get(constructor, "KCallable", "getParameters")) {
      if ((Boolean) kotlin.get(parameter, "KParameter", "isOptional")) {
        defaultedNames.add(kotlin.get(parameter, "KParameter", "getName"));
      }
    }
    KotlinProperties found = new KotlinProperties(new HashSet<>(), new HashSet<>());
    Object properties =
        kotlin.call("reflect.full.KClasses", "getDeclaredMemberProperties", kotlinClass);
    for (Object property : (Collection<?>) Objects.requireNonNull(properties)) {
      List<AnnotatedElement> declarations =
          Stream.of(
                  kotlin.call("reflect.jvm.ReflectJvmMapping", "getJavaField", property),
                  kotlin.call("reflect.jvm.ReflectJvmMapping", "getJavaGetter", property))
              .filter(Objects::nonNull)
              .map(AnnotatedElement.class::cast)
              .toList();
      Object propertyType = kotlin.get(property, "KCallable", "getReturnType");
      if ((Boolean) kotlin.get(propertyType, "KType", "isMarkedNullable")) {
        found.nullable.addAll(declarations);
      } else if (defaultedNames.contains(kotlin.get(property, "KCallable", "getName"))) {
        found.defaulted.addAll(declarations);
      }
    }
    return found;
  }

  /** Calls the public API of kotlin-reflect. */
  private record Reflection(ClassLoader loader) {

    /** Calls a static method with one parameter, which is how Kotlin compiles an extension. */
    @Nullable Object call(String owner, String name, @Nullable Object argument)
        throws ReflectiveOperationException {
      for (Method method : Class.forName("kotlin." + owner, true, loader).getMethods()) {
        if (method.getName().equals(name)) {
          return method.invoke(null, argument);
        }
      }
      throw new NoSuchMethodException(name);
    }

    Object get(Object target, String type, String getter) throws ReflectiveOperationException {
      return Class.forName("kotlin.reflect." + type, true, loader).getMethod(getter).invoke(target);
    }
  }
}
