package dev.handofffence.internal.codec;

import java.io.Serial;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.module.SimpleDeserializers;

/** Refuses a class of Jackson 2, such as its {@code JsonNode}, which would be taken for a bean. */
final class Jackson2Types extends SimpleDeserializers {

  @Serial private static final long serialVersionUID = 1L;

  @Override
  public @Nullable ValueDeserializer<?> findBeanDeserializer(
      JavaType type, DeserializationConfig config, BeanDescription.Supplier description) {
    String name = type.getRawClass().getName();
    if (name.startsWith("com.fasterxml.jackson.")) {
      throw new UnsupportedValueException(
          name
              + " is a class of Jackson 2, so replace it with its successor in tools.jackson. If"
              + " you cannot change the class that uses it, supply a PayloadCodec");
    }
    return null;
  }
}
