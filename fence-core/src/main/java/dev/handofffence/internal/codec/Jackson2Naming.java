package dev.handofffence.internal.codec;

import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.AccessorNamingStrategy;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.DefaultAccessorNamingStrategy;
import java.io.Serial;
import org.jspecify.annotations.Nullable;

/**
 * Makes Jackson 2 treat a field and its accessors as one property even if their names differ
 * slightly, as with {@code cvv} and {@code getCVV()}. {@link PropertyNames} chooses the name.
 */
final class Jackson2Naming extends DefaultAccessorNamingStrategy.Provider {

  @Serial private static final long serialVersionUID = 1L;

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
