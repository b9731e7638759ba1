package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.io.Serial;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;

/**
 * Tells Jackson 3 that every property is required, unless {@link OptionalFields} identifies it as
 * optional.
 */
final class Jackson3Introspector extends JacksonAnnotationIntrospector {

  @Serial private static final long serialVersionUID = 1L;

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
