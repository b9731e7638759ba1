package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.io.Serial;
import java.lang.annotation.Annotation;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.annotation.EnumNaming;
import tools.jackson.databind.annotation.JsonAppend;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.annotation.JsonPOJOBuilder;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.annotation.JsonTypeIdResolver;
import tools.jackson.databind.annotation.JsonTypeResolver;
import tools.jackson.databind.annotation.JsonValueInstantiator;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;

/**
 * Tells Jackson that every property is required, unless {@link OptionalFields} identifies it as
 * optional. It also refuses the annotations of Jackson 2 that Jackson 3 would ignore, because a
 * stored payload would then be read with other values.
 */
final class PayloadIntrospector extends JacksonAnnotationIntrospector {

  @Serial private static final long serialVersionUID = 1L;

  /**
   * The annotations to refuse. The list is empty if Jackson 2 is not on the class path, because the
   * JVM then hides its annotations anyway.
   */
  private static final List<MovedAnnotation> MOVED =
      Stream.of(
              EnumNaming.class,
              JsonAppend.class,
              JsonDeserialize.class,
              JsonNaming.class,
              JsonPOJOBuilder.class,
              JsonSerialize.class,
              JsonTypeIdResolver.class,
              JsonTypeResolver.class,
              JsonValueInstantiator.class)
          .flatMap(successor -> MovedAnnotation.of(successor).stream())
          .toList();

  /** An annotation of Jackson 2 that has another package in Jackson 3. */
  private record MovedAnnotation(
      Class<? extends Annotation> old, Class<? extends Annotation> successor) {

    static Optional<MovedAnnotation> of(Class<? extends Annotation> successor) {
      String name = "com.fasterxml.jackson.databind.annotation." + successor.getSimpleName();
      try {
        return Optional.of(
            new MovedAnnotation(Class.forName(name).asSubclass(Annotation.class), successor));
      } catch (ClassNotFoundException e) {
        return Optional.empty();
      }
    }

    void refuseIfIgnored(Annotated annotated) {
      if (annotated.hasAnnotation(old) && !annotated.hasAnnotation(successor)) {
        String place =
            annotated instanceof AnnotatedMember member
                ? member.getFullName()
                : annotated.getName();
        throw new UnsupportedValueException(
            ("Jackson 3 would ignore @%s on %s, so add @%s. If a tool generates the annotation,"
                    + " configure it for Jackson 3 (lombok.jacksonized.jacksonVersion in lombok.config, or useJackson3 in OpenAPI Generator)."
                    + " If you cannot change the class, supply a PayloadCodec")
                .formatted(old.getName(), place, successor.getName()));
      }
    }
  }

  /** Jackson calls this for every class, member and parameter that it examines. */
  @Override
  protected <A extends Annotation> @Nullable A _findAnnotation(Annotated annotated, Class<A> type) {
    MOVED.forEach(moved -> moved.refuseIfIgnored(annotated));
    return super._findAnnotation(annotated, type);
  }

  /**
   * Suppose that a class has the field {@code cvv} and the getter {@code getCVV()}, which {@link
   * PropertyNames} joins into the property {@code CVV}. Jackson would take a constructor parameter
   * {@code cvv} for a separate property. Returning the field's Java name here makes Jackson rename
   * that parameter too.
   */
  @Override
  public @Nullable PropertyName findRenameByField(
      MapperConfig<?> config, AnnotatedField field, PropertyName name) {
    return name.hasSimpleName(field.getName()) ? null : PropertyName.construct(field.getName());
  }

  /**
   * Reads the shape {@code NUMBER_INT} as milliseconds, unless the format says otherwise. Jackson
   * 3.3 has stored such values, and Jackson 3.1 would silently read them in another unit.
   */
  @Override
  public JsonFormat.@Nullable Value findFormat(MapperConfig<?> config, Annotated annotated) {
    JsonFormat.Value format = super.findFormat(config, annotated);
    var nanoseconds = JsonFormat.Feature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS;
    return format != null
            && format.getShape() == JsonFormat.Shape.NUMBER_INT
            && format.getFeature(nanoseconds) == null
        ? format.withoutFeature(nanoseconds)
        : format;
  }

  @Override
  public Boolean hasRequiredMarker(MapperConfig<?> config, AnnotatedMember member) {
    return !isOptional(member);
  }

  @Override
  public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated annotated) {
    JsonInclude.Value declared = super.findPropertyInclusion(config, annotated);
    return annotated instanceof AnnotatedMember member
        ? OptionalFields.inclusion(isOptional(member), declared)
        : declared;
  }

  static boolean isOptional(AnnotatedMember member) {
    return OptionalFields.isOptional(
        member.getRawType(),
        member instanceof AnnotatedParameter parameter
            ? OptionalFields.parameter(parameter.getOwner().getAnnotated(), parameter.getIndex())
            : member.getAnnotated());
  }
}
