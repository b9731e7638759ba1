package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import java.io.Serial;

/**
 * Tells Jackson 2 that every property is required, unless {@link OptionalFields} identifies it as
 * optional.
 */
final class Jackson2Introspector extends JacksonAnnotationIntrospector {

  @Serial private static final long serialVersionUID = 1L;

  @Override
  public Boolean hasRequiredMarker(AnnotatedMember member) {
    return !isOptional(member);
  }

  @Override
  public JsonInclude.Value findPropertyInclusion(Annotated annotated) {
    JsonInclude.Value declared = super.findPropertyInclusion(annotated);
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
