package dev.handofffence.internal.codec;

import java.io.Serial;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;

/** Applies {@link PropertyNames} to the fields, getters and setters that Jackson finds. */
final class AccessorNaming extends DefaultAccessorNamingStrategy.Provider {

  @Serial private static final long serialVersionUID = 1L;

  /**
   * Passes no validator for names, so that {@code geteMail()} and {@code get_id()} are getters, as
   * in Jackson 2.
   */
  AccessorNaming() {
    super("set", "with", "get", "is", null);
  }

  @Override
  public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass bean) {
    AccessorNamingStrategy standard = super.forPOJO(config, bean);
    PropertyNames names = new PropertyNames(bean.getRawType());
    return new AccessorNamingStrategy() {
      @Override
      public @Nullable String findNameForIsGetter(AnnotatedMethod method, String name) {
        return names.of(standard.findNameForIsGetter(method, name));
      }

      @Override
      public @Nullable String findNameForRegularGetter(AnnotatedMethod method, String name) {
        return names.of(standard.findNameForRegularGetter(method, name));
      }

      @Override
      public @Nullable String findNameForMutator(AnnotatedMethod method, String name) {
        return names.of(standard.findNameForMutator(method, name));
      }

      @Override
      public @Nullable String modifyFieldName(AnnotatedField field, String name) {
        return names.of(standard.modifyFieldName(field, name));
      }
    };
  }
}
