package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import dev.handofffence.PayloadCodec;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Member;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A JSON codec with the Jackson-specific operations that {@link VerifyingCodec} needs. */
interface JsonCodec<T> extends PayloadCodec<T> {

  String FORMAT = "json";

  /**
   * The maximum nesting depth, which is set explicitly so that both versions of Jackson accept the
   * same payloads. This is Jackson 2's default; Jackson 3 defaults to 500.
   */
  int MAX_DEPTH = 1000;

  /** The member that {@link #encodeWithClasses} adds. It is random, so that no payload has it. */
  String CLASS_PROPERTY = UUID.randomUUID().toString();

  /**
   * What a class declares about the properties that it does not write back as they were stored.
   *
   * @param unchecked the names that it reads without writing them, and those that its {@code
   *     JsonIgnoreProperties} keeps from being written or from being read
   * @param aliases maps each alias to the name of its property
   */
  record PropertyRules(Set<String> unchecked, Map<String, String> aliases) {
    static final PropertyRules NONE = new PropertyRules(Set.of(), Map.of());
  }

  @Override
  default String format() {
    return FORMAT;
  }

  /**
   * Makes a field or getter accessible by reflection. The {@code setAccessible} call has to come
   * from Jackson, because a modular application opens its payload packages to Jackson and not to
   * this library.
   */
  void makeAccessible(Member member);

  /** Returns the fields and getters from which the named properties of a class are written. */
  List<Member> accessors(Class<?> bean);

  /**
   * Returns the rules of a class. {@code ignoreUnknown} is not among them, because it would also
   * cover a field that nobody had thought of when the class was written. Neither is a getter that
   * computes its value, even with {@code JsonIgnore}: a later release may store another value
   * there.
   */
  PropertyRules rules(Class<?> bean);

  /**
   * Like {@link #encode}, but gives each JSON object a {@link #CLASS_PROPERTY} with the name of the
   * class that has written it. A JSON tree counts as a {@code Map}.
   *
   * @param classes receives each of these classes
   */
  byte[] encodeWithClasses(T value, Consumer<Class<?>> classes) throws Exception;

  /** Serializes a value of any type. */
  String json(Object value);

  /** Parses JSON into maps, lists and scalars, without rounding any number. */
  @Nullable Object tree(byte[] bytes) throws Exception;

  /** Returns the Maven coordinates of the Kotlin module for this version of Jackson. */
  String kotlinModule();

  /** Returns the property path of a failure, such as {@code .lines[].price}, without map keys. */
  String path(Exception failure);

  /**
   * Formats one step of a {@link #path}. Map keys are omitted because they are application data.
   */
  static String pathSegment(@Nullable Object parent, @Nullable String property) {
    return property == null || parent == null || hasKeys(parent) ? "[]" : "." + property;
  }

  /** Whether an object or class takes the names of its properties from the data. */
  private static boolean hasKeys(Object parent) {
    Class<?> type = parent instanceof Class<?> named ? named : parent.getClass();
    return Map.class.isAssignableFrom(type)
        || Map.Entry.class.isAssignableFrom(type)
        || Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
            .flatMap(each ->
                Stream.<AnnotatedElement[]>of(each.getDeclaredFields(), each.getDeclaredMethods()))
            .flatMap(Stream::of)
            .anyMatch(member ->
                member.isAnnotationPresent(JsonAnySetter.class)
                    || member.isAnnotationPresent(JsonAnyGetter.class));
  }

  static <T> T requireValue(@Nullable T value) {
    if (value == null) {
      throw new IllegalArgumentException("A JSON payload or result must not be null");
    }
    return value;
  }
}
