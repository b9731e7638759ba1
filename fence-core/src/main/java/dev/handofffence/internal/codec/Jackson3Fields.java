package dev.handofffence.internal.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.io.Serial;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;

/** Marks all properties as required, except for {@link OptionalFields}. */
final class Jackson3Fields extends JacksonAnnotationIntrospector {

  @Serial private static final long serialVersionUID = 1L;

  @Override
  public Boolean hasRequiredMarker(MapperConfig<?> config, AnnotatedMember member) {
    return !isOptional(member);
  }

  @Override
  public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated annotated) {
    JsonInclude.Value declared = super.findPropertyInclusion(config, annotated);
    if (!(annotated instanceof AnnotatedMember member)) {
      return declared;
    }
    // An omitted required property could not be read back.
    return isOptional(member)
        ? JsonInclude.Value.construct(Include.NON_ABSENT, Include.ALWAYS).withOverrides(declared)
        : declared.withValueInclusion(Include.ALWAYS);
  }

  static boolean isOptional(AnnotatedMember member) {
    return OptionalFields.isOptional(
        member.getRawType(),
        member instanceof AnnotatedParameter parameter
            ? OptionalFields.parameter(parameter.getOwner().getAnnotated(), parameter.getIndex())
            : member.getAnnotated());
  }
}
